/**
 * Stores the payload of a RESTORE that the process has no room to hold beside its value. The payload's pages go back to
 * the system while it is read, and the value is stored as a load stores it. So it fits wherever the data has room.
 */
import { assureProcessRoom } from '../../base/process-room.ts';
import { disposableRequest } from '../../keyspace/disposable-request.ts';
import { expectFormat } from '../../persistence/rdb/bad-format.ts';
import { RdbReader, type RdbSource } from '../../persistence/rdb/rdb-reader.ts';
import { RdbType } from '../../persistence/rdb/rdb-types.ts';
import { newWindow, restoreInWindows } from '../../persistence/rdb/restore-from-file.ts';
import { FOOTER_BYTES, isCoreType, payloadTypeOf, type RestoreTarget } from '../../persistence/rdb/value-codec.ts';
import type { Call } from '../call/call.ts';

const payloadArgument = 3;

/** Whether a client's RESTORE with a valid footer has to move its payload, and can. */
export function mustMovePayload(call: Call): boolean {
  const length = call.length(payloadArgument);
  if (call.isMade || !disposableRequest.isIn(call.bytes)) return false;
  const rdbType = payloadTypeOf(call.bytes, call.offset(payloadArgument), length);
  // A value may take twice the size of its payload.
  return (rdbType === RdbType.string || isCoreType(rdbType)) && disposableRequest.relief!.mayRefuse(2 * length);
}

/** Does what `restorePayload` does, but returns undefined if memory runs out: nothing is left for another try. */
export function restoreMovedPayload(call: Call, target: RestoreTarget): number | undefined {
  const relief = disposableRequest.relief!;
  const rdbType = payloadTypeOf(call.bytes, call.offset(payloadArgument), call.length(payloadArgument));
  // The entry that is replaced has to stay where it is.
  const makeRoom = target.old === 0 ? relief.makeRoom : undefined;
  const reader = RdbReader.from(new MovedPayload(call, makeRoom));
  reader.isStored = false;
  return relief.withAllRoom(() => {
    reader.byte();
    return restoreInWindows(reader, rdbType, { ...target, makeRoom });
  });
}

class MovedPayload implements RdbSource {
  readonly length: number;
  readonly #call: Call;
  readonly #makeRoom: RestoreTarget['makeRoom'];
  /** The window that was read last, and the offset of its end. The next window may begin within it. */
  #window: Uint8Array = new Uint8Array(0);
  #end = 0;

  constructor(call: Call, makeRoom: RestoreTarget['makeRoom']) {
    this.length = call.length(payloadArgument) - FOOTER_BYTES;
    this.#call = call;
    this.#makeRoom = makeRoom;
  }

  read(offset: number, count: number): Uint8Array {
    const keptBytes = this.#end - offset;
    // Only the repair of a stream that contradicts itself goes back further.
    expectFormat(keptBytes >= 0 && keptBytes <= this.#window.length, 'a payload that is moved needs no repair');
    assureProcessRoom(count);
    const window = newWindow(Math.max(count, keptBytes), this.length - offset, this.#makeRoom);
    window.set(this.#window.subarray(this.#window.length - keptBytes));
    const from = this.#call.offset(payloadArgument) + this.#end;
    disposableRequest.move(window, keptBytes, from, window.length - keptBytes);
    this.#end = offset + window.length;
    return (this.#window = window);
  }
}
