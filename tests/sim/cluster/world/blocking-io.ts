import childProcess from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Readable } from 'node:stream';
import { DeterminismError } from '../../world/guard.ts';

type Call = (...args: unknown[]) => unknown;

/**
 * Makes file operations synchronous until it is disposed, because the thread pool completes them in an order
 * that the seed does not control. The files are real. Simulated machines have no programs to spawn.
 */
export function blockingIo(fail: (error: Error) => void): Disposable {
  const { createReadStream } = fs;
  const { spawn } = childProcess;
  const promises = { ...fs.promises };
  const unsupported = (name: string) => {
    const error = new DeterminismError(`fs.promises.${name}`);
    fail(error);
    throw error;
  };
  for (const [name, real] of Object.entries(promises)) {
    if (typeof real !== 'function') continue;
    const blocking = (Reflect.get(fs, `${name}Sync`) as Call | undefined) ?? (() => unsupported(name));
    Reflect.set(fs.promises, name, async (...args: unknown[]) => blocking(...args));
  }
  // File handles have no synchronous equivalent. A hollow kubelet only tries to open files that do not exist.
  fs.promises.open = async (path, flags = 'r') => {
    fs.closeSync(fs.openSync(path, flags));
    return unsupported('open');
  };
  fs.createReadStream = (path) => Readable.from([fs.readFileSync(path)]) as fs.ReadStream;
  childProcess.spawn = (program: string) => {
    throw Object.assign(new Error(`spawn ${program} ENOENT`), { code: 'ENOENT' });
  };
  syncBuiltinESMExports();
  return {
    [Symbol.dispose]() {
      Object.assign(fs.promises, promises);
      fs.createReadStream = createReadStream;
      childProcess.spawn = spawn;
      syncBuiltinESMExports();
    },
  };
}
