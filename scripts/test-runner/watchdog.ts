/**
 * Removes the leftovers of a test run when the runner exits. Its input closes even if the runner is killed.
 */
import { text } from 'node:stream/consumers';
import { listOfRun, removeLeftovers } from './leftovers.ts';

await text(process.stdin);
await removeLeftovers(listOfRun(process.pid, Number(process.argv[2])));
