/** Runs all the test files given on the command line in a single process. */
import { relative } from 'node:path';
import { after, before, suite } from 'node:test';
import { pathToFileURL } from 'node:url';
import { assertWithinBudget, cpuSeconds } from './cpu-budget.ts';

const LINGER_MS = 5000;

async function loadWithBudget(file: string): Promise<void> {
  let testsStart = 0;
  before(() => void (testsStart = cpuSeconds()));

  const loadStart = cpuSeconds();
  await import(pathToFileURL(file).href);
  const loading = cpuSeconds() - loadStart;

  after(() => assertWithinBudget(loading + cpuSeconds() - testsStart));
}

// Delay all tests until every file is loaded, because loading a file would disturb the timing of a running
// test.
const loaded = Promise.withResolvers<void>();
before(() => loaded.promise);
// Each file is a suite, so that its hooks apply only to its own tests, and its duration is reported.
for (const file of process.argv.slice(2))
  await new Promise<void>((next) => {
    suite(relative('.', file), () => loadWithBudget(file).finally(next));
  });

// Force the process to exit, because a test that fails before closing its server would keep it alive. This
// hook runs after the test files' own `after` hooks.
after(() => {
  setTimeout(() => {
    console.error(`still open after the last test: ${process.getActiveResourcesInfo().join(', ')}`);
    process.exit();
  }, LINGER_MS).unref();
});
loaded.resolve();
