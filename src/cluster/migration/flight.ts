/**
 * The pieces of a migration that are not answered yet. Those of the last round trip are only travelling: under steady
 * writes no wait gets rid of them, and they add one round trip to a pause, however many they are.
 */
export class Flight {
  /** When each was sent, and the bytes that had been sent before it. */
  readonly #pieces: { readonly atMs: number; readonly start: number }[] = [];
  #sentBytes = 0;
  /** The shortest time that an answer has taken. */
  #roundTripMs: number | undefined;

  get pieceCount(): number {
    return this.#pieces.length;
  }

  noteSent(nowMs: number, byteCount: number): void {
    this.#pieces.push({ atMs: nowMs, start: this.#sentBytes });
    this.#sentBytes += byteCount;
  }

  /** Answers come in order. */
  noteAnswered(nowMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs ?? Infinity, Math.max(0, nowMs - this.#pieces.shift()!.atMs));
  }

  /** Returns 0 while a piece is overdue, since the later ones may then queue behind it. */
  travellingBytes(nowMs: number): number {
    const oldest = this.#pieces[0];
    if (oldest === undefined || nowMs - oldest.atMs >= 2 * (this.#roundTripMs ?? 0)) return 0;
    return this.#sentBytes - oldest.start;
  }
}
