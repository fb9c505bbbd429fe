/** Counts the requests that wait for other programs, and shares a limit fairly among their flows. Pure. */
export class WaitingRoom {
  readonly #byFlow = new Map<string, number>();
  #total = 0;

  /**
   * Counts a request, and returns a function that ends this. Returns undefined if the flow already has as
   * many places as remain free. One flow therefore gets half of `placesMax`, and the next flow half of the
   * rest.
   */
  enter(flow: string, placesMax: number): (() => void) | undefined {
    if ((this.#byFlow.get(flow) ?? 0) >= placesMax - this.#total) return undefined;
    this.#add(flow, 1);
    return () => this.#add(flow, -1);
  }

  /** Returns the number of requests that belong to other flows. */
  countOthers(flow: string): number {
    return this.#total - (this.#byFlow.get(flow) ?? 0);
  }

  #add(flow: string, change: number): void {
    const count = (this.#byFlow.get(flow) ?? 0) + change;
    this.#total += change;
    if (count === 0) this.#byFlow.delete(flow);
    else this.#byFlow.set(flow, count);
  }
}
