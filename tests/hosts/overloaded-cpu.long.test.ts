// needs: machine
import { expectWarnings } from '../support/logged-errors.ts';
import { type LabSize, starvedLabs } from '../support/starved-lab.ts';

// Requests time out on an overloaded core.
expectWarnings(/timed out|[Dd]eadline exceeded/);

/** The default is 17 times a lab's node monitor grace period. */
const BUSY_SECONDS = Number(process.env.BUSY_SECONDS ?? 60);
const canUseNamespaces = process.platform === 'linux' && process.getuid?.() === 0;
const withContainers: LabSize[] = canUseNamespaces ? [{ driver: 'netns', nodes: 3 }] : [];

/**
 * On a heavily overloaded machine, no pods are evicted from healthy nodes, but the pods of a dead node are
 * still replaced.
 */
starvedLabs([{ driver: 'hollow', nodes: 3 }], { hogs: 8, busyMs: 15_000 });
starvedLabs([{ driver: 'hollow', nodes: 10 }, ...withContainers], { hogs: 20, busyMs: BUSY_SECONDS * 1000 });
