/**
 * Decides when the writers of migrating slots have to wait. While the destination is behind, they may write half as
 * many bytes as it takes in. The other half copies keys and then shortens the lag, so a migration ends however fast
 * they are.
 */
export class Brake {
  isOn = false;
  /** What writers have written beyond their share. */
  #owedBytes = 0;

  noteWritten(byteCount: number): void {
    this.#owedBytes += byteCount;
  }

  noteApplied(byteCount: number): void {
    this.#owedBytes = Math.max(0, this.#owedBytes - byteCount / 2);
  }

  /** Writers wait once they are `allowedBytes` ahead of their share, until half of that is made up for. */
  look(isBehind: boolean, allowedBytes: number): void {
    if (!isBehind) this.#owedBytes = 0;
    this.isOn = this.#owedBytes > (this.isOn ? allowedBytes / 2 : allowedBytes);
  }
}
