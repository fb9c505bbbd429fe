import { type Random, UsageError } from '@kubelab/component-base';

/** A range of node ports, such as `30000-32767`. */
export class PortRange {
  readonly from: number;
  readonly to: number;

  constructor(text: string) {
    const match = /^(\d{1,5})-(\d{1,5})$/.exec(text);
    this.from = Number(match?.[1]);
    this.to = Number(match?.[2]);
    if (match === null || this.from < 1 || this.to > 65535 || this.from > this.to) {
      throw new UsageError(`node port range must be of the form 30000-32767: ${text}`);
    }
  }

  contains(port: number): boolean {
    return port >= this.from && port <= this.to;
  }

  pick(isTaken: (port: number) => boolean, random: Random): number | undefined {
    return firstFree(this.to - this.from + 1, (index) => this.from + index, isTaken, random);
  }

  get text(): string {
    return `${this.from}-${this.to}`;
  }
}

/** Scans `count` candidates, starting at a random position, and returns the first that is free. */
export function firstFree<T>(
  count: number,
  at: (index: number) => T,
  isTaken: (candidate: T) => boolean,
  random: Random,
): T | undefined {
  if (count <= 0) return undefined;
  const start = random.int(count);
  for (let i = 0; i < count; i++) {
    const candidate = at((start + i) % count);
    if (!isTaken(candidate)) return candidate;
  }
  return undefined;
}
