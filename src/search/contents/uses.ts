/** When an index was last used on this node, by the log's clock. A temporary index lives on by that. */
export class Uses {
  last = 0;
  /** The last use that other groups have not had too. */
  lastAlone = 0;

  /** A command on its contents, which reaches all groups. */
  noteShared(time: number): void {
    this.last = Math.max(this.last, time);
  }

  noteAlone(time: number): void {
    this.noteShared(time);
    this.lastAlone = Math.max(this.lastAlone, time);
  }
}
