/** Runs the test files that its arguments name in this one process. */
import { before } from 'node:test';
import { pathToFileURL } from 'node:url';

// No test starts while a later file is still loading, which would disturb its timing.
const loaded = Promise.withResolvers<void>();
before(() => loaded.promise);
for (const file of process.argv.slice(2)) await import(pathToFileURL(file).href);
loaded.resolve();
