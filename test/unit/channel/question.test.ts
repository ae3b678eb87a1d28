import { expect, onTestFinished, test } from 'vitest';
import { answerQuestion, type Question, Questioner } from '../../../src/channel/question.ts';

test('a script that is woken for its previous question sleeps on until its own is answered', () => {
  const { wait } = Atomics;
  onTestFinished(() => void (Atomics.wait = wait));
  let open: Question | undefined;
  let sleepCount = 0;
  // The first sleep of each question ends with the late wake-up, and the second with the answer.
  Atomics.wait = () => {
    if (++sleepCount % 2 === 0) answerQuestion(open!, open!.words[0]!);
    return 'ok';
  };
  const questioner = new Questioner((question) => (open = question));
  const ask = (word: string): string =>
    Buffer.from(questioner.ask({ id: 0, words: [Buffer.from(word)], connection: 0, resp: 2 })).toString();
  expect(['first', 'second'].map(ask)).toEqual(['first', 'second']);
});
