import { spawn } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { PassThrough, type Readable } from 'node:stream';
import type { MemberLog } from './serve-member-log.ts';

/** The log of a member that runs as a process: a growing file. */
export function logOfFile(path: string): MemberLog {
  let size = 0;
  return {
    async written() {
      size = (await stat(path).catch(() => undefined))?.size ?? 0;
      return size === 0 ? new PassThrough().end() : createReadStream(path, { end: size - 1 });
    },
    // If the log is removed and created again, it is followed from its start.
    coming: () => outputOf(['tail', '-c', `+${size + 1}`, '-F', path]),
  };
}

/** The log of a member that runs as a container, read from its engine. */
export function logOfContainer(id: string): MemberLog {
  let until = '';
  return {
    written() {
      until = new Date().toISOString();
      return outputOf(['docker', 'logs', '--until', until, id]);
    },
    coming: () => outputOf(['docker', 'logs', '--follow', '--since', until, id]),
  };
}

/** The stdout and stderr of a program. The program ends when the stream is destroyed. */
function outputOf([command = '', ...args]: readonly string[]): Readable {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const output = new PassThrough();
  child.once('error', (error) => output.destroy(error));
  child.stdout.pipe(output, { end: false });
  // Messages of `tail` about the file are not part of the log.
  if (command === 'tail') child.stderr.resume();
  else child.stderr.pipe(output, { end: false });
  child.once('close', () => output.end());
  output.once('close', () => child.kill());
  return output;
}
