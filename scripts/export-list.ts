import { readFileSync } from 'node:fs';

/** Reads a file like `released-exports.txt`, and returns the names that each entry point exports. */
export function readExportList(file: string | URL): Map<string, string[]> {
  const blocks = readFileSync(file, 'utf8')
    .trim()
    .split(/\n(?=\S)/);
  return new Map(
    blocks.map((block) => {
      const [entry = '', ...names] = block.split(/\s+/);
      return [entry, names];
    }),
  );
}
