/** PING and ECHO. */
import * as errors from '../../protocol/errors.ts';
import type { Request } from '../../protocol/request.ts';
import type { Call } from '../call/call.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import { clientRow } from './family.ts';

export const ping = clientRow('ping', {
  arity: -1, flags: ['fast'], needsOnlySession: true, isImmediate: 'unlessListening', changesNothing: true,
  since: '1.0.0', summary: 'Answers.', syntax: 'PING [message]',
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'], inSubscription: true,
  execute: answer,
  executeInScript(call, request) {
    if (request.argc > 2) call.fail(errors.wrongArity('ping'));
    else if (request.argc === 2) echoInScript(call, request);
    else call.reply.pong();
  },
});

function answer(call: AnyDoorCall): void {
  if (call.argc > 2) call.fail(errors.wrongArity('ping'));
  else if (call.session.subscriptions !== undefined && call.session.modes.resp === 2) answerAsMessage(call);
  else if (call.argc === 2) call.replyArgument(1);
  else call.reply.pong();
}

/** Answers with an array, since a client of RESP2 that has subscribed expects nothing else. */
function answerAsMessage(call: AnyDoorCall): void {
  call.reply.array(2);
  call.reply.bulkLatin1('pong');
  if (call.argc === 2) call.replyArgument(1);
  else call.reply.bulkLatin1('');
}

export const echo = clientRow('echo', {
  arity: 2, flags: ['loading', 'stale', 'fast'], needsOnlySession: true, isImmediate: 'unlessListening',
  changesNothing: true,
  since: '1.0.0', summary: 'Gives back its argument.', syntax: 'ECHO message',
  execute: (call) => call.replyArgument(1),
  executeInScript: echoInScript,
});

function echoInScript({ reply }: Call, request: Request): void {
  reply.bulk(request.bytes, request.offset(1), request.length(1));
}
