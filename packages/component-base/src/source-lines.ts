import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload, type SourceOrigin } from 'node:module';
import { attempt } from './errors.ts';

/** A place in a file of the bundles, as a stack trace shows it. */
const BUNDLED_PLACE = /(?<=at (?:async )?|\()(\/.*\/shared\/[^/\n]+\.js):(\d+):(\d+)/g;
/** Reading a source map takes milliseconds, and a failing loop logs the same places again and again. */
const known = new Map<string, string>();
const KNOWN_MAX = 1000;

/**
 * Rewrites a stack trace so that it names the lines of the sources instead of the bundles. Node's
 * `--enable-source-maps` would do that too, but it keeps every source map in the memory of every process.
 */
export function withSourceLines(stack: string | undefined): string | undefined {
  const maps = new Map<string, SourceMap | undefined>();

  return stack?.replaceAll(BUNDLED_PLACE, (place, file: string, line: string, column: string) => {
    const remembered = known.get(place);
    if (remembered !== undefined) return remembered;

    if (!maps.has(file)) maps.set(file, readSourceMap(file));
    const origin: Partial<SourceOrigin> = maps.get(file)?.findOrigin(Number(line), Number(column)) ?? {};
    const { fileName, lineNumber, columnNumber } = origin;
    const shown = fileName === undefined ? place : `${fileName}:${lineNumber}:${columnNumber}`;
    if (known.size < KNOWN_MAX) known.set(place, shown);
    return shown;
  });
}

function readSourceMap(file: string): SourceMap | undefined {
  // Without a source map, the trace keeps the bundle's lines.
  return attempt(() => new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')) as SourceMapPayload));
}
