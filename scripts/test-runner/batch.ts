/** Runs the test files that its arguments name in this one process. */
import { after, before } from 'node:test';
import { pathToFileURL } from 'node:url';

const LINGER_MS = 5000;

// Delay all tests until every file is loaded, because loading a file would disturb the timing of a running test.
const loaded = Promise.withResolvers<void>();
before(() => loaded.promise);
for (const file of process.argv.slice(2)) await import(pathToFileURL(file).href);

// A test that fails before it closes its server would keep the process alive. This hook runs after those of the files.
after(() => {
  setTimeout(() => {
    console.error(`still open after the last test: ${process.getActiveResourcesInfo().join(', ')}`);
    process.exit();
  }, LINGER_MS).unref();
});
loaded.resolve();
