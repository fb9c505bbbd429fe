import { type OnPullProgress, RuntimeError } from '../../core/runtime.ts';

interface ProgressLine {
  readonly stream?: string;
  readonly status?: string;
  readonly id?: string;
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
}

/** Each line reports a single step or event, so a line that is longer than this cannot be valid. */
const LINE_CHARS_MAX = 1024 * 1024;

/**
 * Reads the engine's entire progress stream for a pull, load or import, and returns its lines. The engine
 * responds with 200 before the work begins, so errors only appear in this stream.
 */
export async function readProgress(
  progress: AsyncIterable<unknown>,
  onLine?: (line: ProgressLine) => void,
): Promise<string[]> {
  const said: string[] = [];
  for await (const line of linesOf(progress)) {
    const parsed = parse(line);
    onLine?.(parsed);
    const { stream, status, error, errorDetail } = parsed;
    const problem = errorDetail?.message ?? error;
    if (problem !== undefined) throw new RuntimeError('refused', problem.trim());
    const text = (stream ?? status ?? '').trim();
    if (text !== '') said.push(text);
  }
  return said;
}

/**
 * Returns a function that takes each line of a pull's progress, and adds up the sizes of the layers. Docker
 * only reports a layer's size when its download begins, so the total is unknown while a layer waits.
 */
export function downloadSizes(): (line: ProgressLine) => Parameters<OnPullProgress>[0] | undefined {
  const layers = new Map<string, { bytes: number; total: number | undefined }>();
  return ({ id = '', status, progressDetail: { current = 0, total } = {} }) => {
    const known = layers.get(id)?.total ?? 0;
    if (status === 'Pulling fs layer') layers.set(id, { bytes: 0, total: undefined });
    else if (status === 'Downloading') layers.set(id, { bytes: current, total });
    else if (status === 'Download complete') layers.set(id, { bytes: known, total: known });
    else return undefined;

    const all = [...layers.values()];
    const bytes = all.reduce((sum, layer) => sum + layer.bytes, 0);
    const totalBytes = all.reduce((sum, layer) => sum + (layer.total ?? Number.NaN), 0);
    return Number.isNaN(totalBytes) ? { bytes } : { bytes, totalBytes };
  };
}

/** Yields the non-empty lines of a stream from the engine. */
export async function* linesOf(stream: AsyncIterable<unknown>): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of stream) {
    const lines = (rest + String(chunk)).split('\n');
    rest = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX);
    yield* lines.filter((line) => line.trim() !== '');
  }
  if (rest.trim() !== '') yield rest;
}

function parse(line: string): ProgressLine {
  try {
    return JSON.parse(line) as ProgressLine;
  } catch {
    throw new RuntimeError('refused', `Docker's progress report is truncated: ${line.slice(0, 200)}`);
  }
}

/** Returns the names of the loaded images from the engine's output, or the IDs of unnamed images. */
export function loadedImages(said: readonly string[]): string[] {
  return said.flatMap((line) => /^Loaded image(?: ID)?: (\S+)/.exec(line)?.[1] ?? []);
}
