/** Leadership transfer (thesis §3.10). */
import type { Core, Leadership } from './core.ts';
import type { Progress } from './progress.ts';
import { sendAppend } from './replication.ts';
import type { NodeId } from './types.ts';

/** Stops accepting proposals, brings the transferee up to date, and then tells it to campaign. */
export function startTransfer(core: Core, to: NodeId): void {
  const leading = core.leadership();
  const progress = leading.progress.get(to);
  if (to === core.id || progress === undefined || progress.isLearner) return;
  if (leading.leadTransferee === to) return;
  leading.leadTransferee = to;
  core.electionElapsed = 0; // the transfer must finish within one election timeout
  // Send an append message even if it has no entries, because the transfer target's response shows
  // immediately whether earlier entries were lost.
  if (progress.match < core.log.lastIndex) sendAppend(core, to, progress, true);
  finishTransfer(core, leading, progress);
}

export function finishTransfer(core: Core, leading: Leadership, progress: Progress): void {
  const { leadTransferee: to } = leading;
  if (to === undefined || progress.match !== core.log.lastIndex) return;
  core.send({ type: 'timeout-now', from: core.id, to, term: core.term });
}
