/** Updates the code excerpts and generated tables in `docs/`: `npm run weave`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { documentPaths, excerptsOfSources, read, ROOT, woven } from './excerpts.ts';
import { withTables } from './generated-tables.ts';

const excerpts = excerptsOfSources();
for (const path of documentPaths()) {
  const before = read(path);
  const after = withTables(woven(path, before, excerpts));
  if (after === before) continue;
  writeFileSync(join(ROOT, path), after);
  process.stdout.write(`updated ${path}\n`);
}
