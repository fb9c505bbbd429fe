import { type LogBlock, type LogLine, LogReader, withLines } from '../../../src/core/log-lines.ts';
import { source as pageSource } from '../api/source.ts';
import { Store } from '../api/store.ts';

export interface LogSource {
  /** `pod/container` */
  readonly id: string;
  readonly isFinished: boolean;
}

export interface LogOptions {
  readonly namespace: string;
  /** The number of existing lines to read from each container. */
  readonly tailLines: number;
  /** Whether to read the instance before the last restart. */
  readonly isPrevious: boolean;
}

export interface LogState {
  readonly blocks: readonly LogBlock[];
  /** The error of each source whose last request failed. */
  readonly errors: ReadonlyMap<string, string>;
  /** False until each source has sent its existing lines, or an error. */
  readonly isLoaded: boolean;
  /** Whether a source filled `tailLines`, and so may have earlier lines. */
  readonly isCut: boolean;
}

export const LINES_MAX = 200_000;
const AGAIN_MS = 1000;
const RECOVERY_MS = 3000;
const DRAW_MS = 60;

/** Reads the logs of a changing set of containers, and follows each across restarts. */
export class LogSession {
  readonly state = new Store<LogState>({ blocks: [], errors: new Map(), isLoaded: false, isCut: false });
  readonly #options: LogOptions;
  readonly #ends = new Map<string, () => void>();
  readonly #errors = new Map<string, string>();
  readonly #loading = new Set<string>();
  #sources: readonly LogSource[] = [];
  #added: LogLine[][] = [];
  #isCut = false;
  #isDrawing = false;

  constructor(options: LogOptions) {
    this.#options = options;
  }

  /** Follows exactly these sources. The lines of those that have gone are kept. */
  follow(sources: readonly LogSource[]): void {
    this.#sources = sources;
    for (const [id, end] of this.#ends) {
      if (sources.some((each) => each.id === id)) continue;
      end();
      for (const each of [this.#ends, this.#errors, this.#loading]) each.delete(id);
    }
    for (const { id } of sources) if (!this.#ends.has(id)) this.#read(id);
    this.#changed([]);
  }

  /** The first request reads the existing lines, and each later one follows the log from its last line. */
  #read(id: string): void {
    const { namespace, tailLines, isPrevious } = this.#options;
    const [pod, container] = id.split('/');
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?container=${container}&timestamps=true`;
    const reader = new LogReader(id, Date.now);
    let isFollowing = false;
    let count = 0;
    const take = (lines: LogLine[]) => {
      count += lines.length;
      this.#changed(lines);
    };

    const open = () => {
      const isLast = isPrevious || this.#sources.some((each) => each.id === id && each.isFinished);
      const from =
        reader.time === '' ? `tailLines=${tailLines}` : `sinceTime=${encodeURIComponent(reader.time)}`;
      // A followed log may stay silent, so an error counts as over if the request has lasted for a while.
      const recover = () => isFollowing && this.#errors.delete(id) && this.#changed([]);
      const recovery = setTimeout(recover, RECOVERY_MS);
      const stream = pageSource.open('read', `${path}&${from}&follow=${isFollowing}&previous=${isPrevious}`, {
        onData: (text) => {
          this.#errors.delete(id);
          take(reader.read(text));
        },
        onEnd: (why) => {
          clearTimeout(recovery);
          take(reader.end(why === ''));
          this.#loading.delete(id);
          if (why === '') this.#errors.delete(id);
          else this.#errors.set(id, why);
          if (why === '' && !isFollowing) this.#isCut ||= count >= tailLines;
          if (why === '' && isLast) return;

          const timer = setTimeout(open, why === '' && !isFollowing ? 0 : AGAIN_MS);
          this.#ends.set(id, () => clearTimeout(timer));
          isFollowing ||= why === '';
        },
      });
      this.#ends.set(id, () => {
        clearTimeout(recovery);
        stream.end();
      });
    };

    // A recording sends all of its lines at once, and never ends the stream.
    if (!pageSource.isReadOnly) this.#loading.add(id);
    open();
  }

  #changed(lines: LogLine[]): void {
    this.#added.push(lines);
    if (this.#isDrawing) return;

    this.#isDrawing = true;
    setTimeout(() => {
      const blocks = withLines(this.state.value.blocks, this.#added.flat(), LINES_MAX);
      [this.#added, this.#isDrawing] = [[], false];
      this.state.set({
        blocks,
        errors: new Map(this.#errors),
        isLoaded: this.#loading.size === 0,
        isCut: this.#isCut,
      });
    }, DRAW_MS);
  }
}
