/**
 * Collects effects into Readies, and processes the driver's acknowledgements in order (RAFT-12). Several
 * Readies may be outstanding at once. See `Ready` for what the driver must do.
 */
import { assert } from './assert.ts';
import type { Core } from './core.ts';
import { recordVote } from './election.ts';
import { flush, ownLogWritten } from './leader.ts';
import { leaveJointWhenDue } from './leader-conf.ts';
import type { LogWrite } from './log.ts';
import type { HardState, SoftState } from './types.ts';
import type { Ready } from './ready.ts';

interface Outstanding {
  readonly ready: Ready;
  readonly write: LogWrite;
  /** The term in which the member voted for itself, if this write persists that vote. Otherwise undefined. */
  readonly ownVoteTerm: number | undefined;
  /**
   * The applied index once `advance` has been called for this Ready. Undefined if the Ready has nothing to
   * apply.
   */
  readonly appliedIndex: number | undefined;
}

export class Readies {
  readonly #core: Core;
  #hardState: HardState;
  #softState: SoftState;
  /**
   * The outstanding Readies, in the order in which they were returned. The first `#written` of them are
   * persisted.
   */
  readonly #outstanding: Outstanding[] = [];
  #writtenCount = 0;

  constructor(core: Core, hardState: HardState) {
    this.#core = core;
    this.#hardState = hardState;
    this.#softState = { role: core.role, leader: core.leader };
  }

  hasReady(): boolean {
    const core = this.#core;
    const { log } = core;
    flush(core);
    return (
      core.messages.length > 0 ||
      core.messagesAfterWrite.length > 0 ||
      core.reads.length > 0 ||
      log.offered < log.lastIndex ||
      log.applying < log.commit ||
      log.pendingSnapshot !== undefined ||
      this.#isHardStateNew() ||
      this.#isSoftStateNew()
    );
  }

  take(): Ready | undefined {
    if (!this.hasReady()) return undefined;
    const core = this.#core;
    const { log } = core;
    const { entries, write } = log.takeUnwritten();
    const snapshot = log.pendingSnapshot;
    log.pendingSnapshot = undefined;
    const before = this.#hardState;
    const isVoteNew = core.term !== before.term || core.vote !== before.vote;
    // All keys are always present, because V8 handles objects of the same shape much faster, and a Ready is
    // created twice for each write.
    const ready: Ready = {
      mustSync: isVoteNew || entries.length > 0 || snapshot !== undefined,
      softState: this.#isSoftStateNew() ? { role: core.role, leader: core.leader } : undefined,
      hardState: this.#isHardStateNew()
        ? { term: core.term, vote: core.vote, commit: log.commit }
        : undefined,
      snapshot,
      entries,
      messages: core.messages,
      messagesAfterWrite: core.messagesAfterWrite,
      committed: log.takeCommitted(core.config.committedBytesMax),
      reads: core.reads,
    };
    this.#hardState = ready.hardState ?? this.#hardState;
    this.#softState = ready.softState ?? this.#softState;
    this.#outstanding.push({
      ready,
      write,
      ownVoteTerm: core.isOwnVoteUnwritten ? core.term : undefined,
      appliedIndex: ready.committed.at(-1)?.index ?? snapshot?.metadata.index,
    });
    core.isOwnVoteUnwritten = false;
    core.messages = [];
    core.messagesAfterWrite = [];
    core.reads = [];
    return ready;
  }

  persisted(ready: Ready): void {
    const core = this.#core;
    const outstanding = this.#outstanding[this.#writtenCount];
    assert(outstanding?.ready === ready, 'RAFT-12', 'Readies must be persisted in the order they were taken');
    this.#writtenCount++;
    core.log.written(outstanding.write);
    if (outstanding.ownVoteTerm === core.term && core.role === 'candidate') recordVote(core, core.id, true);
    if (core.role === 'leader') ownLogWritten(core);
  }

  advance(ready: Ready): void {
    assert(
      this.#outstanding[0]?.ready === ready,
      'RAFT-12',
      'Readies must be advanced in the order they were taken',
    );
    if (this.#writtenCount === 0) this.persisted(ready);
    this.#writtenCount--;
    const appliedIndex = this.#outstanding.shift()?.appliedIndex;
    if (appliedIndex === undefined) return;
    const core = this.#core;
    core.log.appliedTo(appliedIndex);
    core.appliedConf = core.conf;
    if (core.role === 'leader') leaveJointWhenDue(core);
  }

  #isHardStateNew(): boolean {
    const { term, vote, commit } = this.#hardState;
    return this.#core.term !== term || this.#core.vote !== vote || this.#core.log.commit !== commit;
  }

  #isSoftStateNew(): boolean {
    return this.#core.role !== this.#softState.role || this.#core.leader !== this.#softState.leader;
  }
}
