/** Chooses the lines of a member's log that match a request. Pure. */

export interface LogRequest {
  readonly follow: boolean;
  readonly timestamps: boolean;
  /** Undefined means all lines. */
  readonly tailLines: number | undefined;
  readonly sinceMs: number | undefined;
  /** Undefined means no limit. */
  readonly limitBytes: number | undefined;
}

const COMPONENT = /"component":"([\w-]+)"/;
const TIME = /"ts":"([^"]+)"/;

/**
 * Filters a log that has one JSON object per line. All processes of a node write to one log, and `component`
 * selects the lines of one process. A line without a timestamp, such as a line of a stack trace, belongs to
 * the line before it.
 */
export class LineChooser {
  readonly #component: string | undefined;
  readonly #request: LogRequest;
  #lastTime = '';
  #isOurs: boolean;

  constructor(request: LogRequest, component?: string) {
    this.#request = request;
    this.#component = component;
    this.#isOurs = component === undefined;
  }

  /** Returns the line in the form that is sent to the client, or undefined if the line is filtered out. */
  choose(line: string): string | undefined {
    if (this.#component !== undefined) {
      const [, component] = COMPONENT.exec(line) ?? [];
      if (component !== undefined) this.#isOurs = component === this.#component;
      // Filter out container engine messages, which have no component.
      else if (!line.startsWith(' ')) this.#isOurs = false;
    }
    this.#lastTime = TIME.exec(line)?.[1] ?? this.#lastTime;
    if (!this.#isOurs || line === '') return undefined;
    const { sinceMs, timestamps } = this.#request;
    if (sinceMs !== undefined && !(Date.parse(this.#lastTime) >= sinceMs)) return undefined;
    return timestamps ? `${this.#lastTime} ${line}` : line;
  }
}

/** Parses the options of `GET …/log`, as a kubelet receives them. */
export function logRequestOf(query: URLSearchParams, nowMs: number): LogRequest {
  const number = (name: string) => {
    const text = query.get(name);
    return text === null || !/^\d+$/.test(text) ? undefined : Number(text);
  };
  const isTrue = (name: string) => ['true', '1', ''].includes(query.get(name) ?? 'false');
  const seconds = number('sinceSeconds');
  const since = query.get('sinceTime');
  return {
    follow: isTrue('follow'),
    timestamps: isTrue('timestamps'),
    tailLines: number('tailLines'),
    sinceMs: seconds !== undefined ? nowMs - seconds * 1000 : since === null ? undefined : Date.parse(since),
    limitBytes: number('limitBytes'),
  };
}
