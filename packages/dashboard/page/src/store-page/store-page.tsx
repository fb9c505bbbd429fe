import { errorMessage } from '@kubelab/component-base/errors';
import { outage } from '@kubelab/inspect/obstacle';
import { plainText } from '@kubelab/inspect/plain-text';
import { useEffect, useState } from 'preact/hooks';
import { entryWords, type LogEntry } from '../../../src/core/log-words.ts';
import type { Summary } from '../../../src/core/summary.ts';
import { askJson } from '../api/http.ts';
import { type Lab, lab as labStore, type Member } from '../api/lab.ts';
import { poll } from '../api/poll.ts';
import { useStore } from '../api/store.ts';
import { useCan } from '../api/use-can.ts';
import { useMayControl } from '../board/faults.tsx';
import { KillOrStart, memberActions, toneOf, troubleOf } from '../board/members.tsx';
import { Menu } from '../shell/menu.tsx';

/** An etcd member's view of its Raft group. The ids are etcd member IDs. */
interface RaftView {
  readonly id: string;
  readonly role: string;
  readonly term: number;
  readonly vote?: string;
  readonly leader?: string;
  readonly lastIndex: number;
  readonly commit: number;
  readonly applied: number;
  readonly entries: readonly LogEntry[];
}

/** Each member's view, or the error of the last read. It is undefined before the first response. */
type Reads = ReadonlyMap<string, RaftView | string | undefined>;

const LOADING = { headline: 'Loading etcd …', detail: ' ' };
const UNKNOWN = 'The state of etcd is not known.';
const POLL_MS = 700;
const ANSWER_MS = 5000;
/**
 * A member is shown as lagging once it is this many entries behind. A smaller lag is normal, because
 * replication takes time.
 */
const LAGS_FROM = 5;

/** The etcd view: the leader, the log position of each member, and a summary of the latest entries. */
export function StorePage() {
  const lab = useStore(labStore);
  const members = (lab?.members ?? []).filter(({ kind }) => kind === 'etcd');
  const reads = useRaftReads(lab?.error === undefined ? members : []);
  const views = new Map(
    [...reads].flatMap(([name, read]) => (typeof read === 'object' ? [[name, read]] : [])),
  );
  const names = new Map([...views].map(([name, { id }]) => [id, name]));
  const end = Math.max(1, ...[...views.values()].map(({ lastIndex }) => lastIndex));
  const { headline, detail, leader } = describeEtcd(lab, members, reads);
  const shown = views.get(leader ?? '') ?? [...views.values()][0];
  const mayReadLog = useCan({ verb: 'list', group: '*', resource: '*' });
  if (members.length > 0 && members.every(({ program }) => program !== undefined))
    return (
      <section class="store-page">
        <header class="board-head">
          <h1 class="headline">
            This lab uses upstream etcd.
            <small>
              The Raft log is only available with kubelab’s own etcd. Run “etcdctl endpoint status” to see the
              state of the members.
            </small>
          </h1>
        </header>
      </section>
    );
  return (
    <section class="store-page">
      <header class="board-head">
        <h1 class="headline">
          {headline}
          <small>{detail}</small>
        </h1>
      </header>
      <div class={`store-members${lab?.error === undefined ? '' : ' is-old'}`}>
        {members.map((member) => (
          <StoreMember
            key={member.name}
            member={member}
            read={reads.get(member.name)}
            end={end}
            names={names}
          />
        ))}
      </div>
      {shown !== undefined && (
        <section class="card block log-entries">
          <h2>Latest Raft log entries</h2>
          {mayReadLog === false && (
            <p class="quiet">They are shown only to users who may list every resource.</p>
          )}
          <ol>
            {shown.entries.toReversed().map((entry) => (
              <li key={entry.index} class={entry.index > shown.commit ? 'is-open' : ''}>
                <span>{entry.index}</span>
                <span>term {entry.term}</span>
                <p>{plainText(entryWords(entry), 300)}</p>
              </li>
            ))}
          </ol>
        </section>
      )}
    </section>
  );
}

interface MemberProps {
  readonly member: Member;
  readonly read: RaftView | string | undefined;
  readonly end: number;
  readonly names: ReadonlyMap<string, string>;
}

function StoreMember({ member, read, end, names }: MemberProps) {
  const mayControl = useMayControl();
  const [view, trouble] = [typeof read === 'object' ? read : undefined, troubleOf(member)];
  const behind = view === undefined ? 0 : end - view.lastIndex;
  const voted =
    view?.vote === undefined
      ? 'nobody'
      : view.vote === view.id
        ? 'itself'
        : (names.get(view.vote) ?? 'an unreachable member');
  return (
    <section
      class={`card block store-member${view?.role === 'leader' ? ' leads' : ''}`}
      data-member={member.name}
    >
      <header class="watch-head">
        <h2>
          <span class={`lamp tone-${toneOf(member)}`} /> {member.name}
        </h2>
        <span class="acts">
          {mayControl && <KillOrStart member={member} />}
          <Menu label={`Actions for ${member.name}`} items={mayControl ? memberActions(member) : []}>
            ⋯
          </Menu>
        </span>
      </header>
      {view === undefined ? (
        <p class="quiet">
          {trouble !== undefined
            ? `This member is ${trouble}.`
            : typeof read === 'string' && `This member could not be read: ${read}`}
        </p>
      ) : (
        <dl class="raft">
          <dt>Role</dt>
          <dd class="role">{view.role}</dd>
          <dt>Term</dt>
          <dd>{view.term}</dd>
          <dt>Voted for</dt>
          <dd>{voted}</dd>
          <dt>Last index</dt>
          <dd>{view.lastIndex}</dd>
          <dt>Committed</dt>
          <dd>{view.commit}</dd>
          <dt>Applied</dt>
          <dd>{view.applied}</dd>
          <dt>Behind</dt>
          <dd class={behind > LAGS_FROM ? 'lags' : ''}>{behind > LAGS_FROM ? `${behind} entries` : 'no'}</dd>
        </dl>
      )}
    </section>
  );
}

/** Returns the headline. It says that there is no leader only if that is known. */
function describeEtcd(
  lab: Lab | undefined,
  members: readonly Member[],
  reads: Reads,
): Summary & { leader?: string } {
  if (lab === undefined) return LOADING;
  if (lab.error?.code === 403)
    return {
      headline: 'This token is not allowed to see etcd.',
      detail: 'That requires permission to list pods in kube-system.',
    };
  if (lab.error !== undefined)
    return { headline: UNKNOWN, detail: lab.error.isTemporary ? ' ' : lab.error.message };
  if (members.length === 0) return { headline: UNKNOWN, detail: 'The lab has no etcd members.' };

  const down = outage(members);
  if (down !== undefined) return { headline: 'etcd has no leader.', detail: down.text };

  // A member that has not learned of an election yet still has the old term.
  const [leader, view] =
    [...reads]
      .flatMap(([name, read]) =>
        typeof read === 'object' && read.role === 'leader' ? [[name, read] as const] : [],
      )
      .sort(([, a], [, b]) => b.term - a.term)[0] ?? [];
  if (leader !== undefined) {
    const detail = `Term ${view?.term}. An entry is committed once a majority of members has stored it.`;
    return { headline: `${leader} is the leader.`, detail, leader };
  }

  const unread = [...reads].filter(([, read]) => typeof read !== 'object');
  if (unread.some(([, read]) => read === undefined)) return LOADING;
  if (unread.length > 0)
    return { headline: UNKNOWN, detail: `${unread.map(([name]) => name).join(' and ')} could not be read.` };
  return {
    headline: 'etcd has no leader.',
    detail: 'Writes are blocked until a majority of members elects a leader.',
  };
}

/** Polls the members that can be reached. */
function useRaftReads(members: readonly Member[]): Reads {
  const [reads, setReads] = useState<Reads>(new Map());
  const names = members
    .filter((each) => troubleOf(each) === undefined && each.program === undefined)
    .map(({ name }) => name);
  useEffect(() => {
    setReads((before) => new Map(names.map((name) => [name, before.get(name)])));
    const stops = names.map((name) =>
      poll(async (stopped) => {
        const signal = AbortSignal.any([stopped, AbortSignal.timeout(ANSWER_MS)]);
        const read = await askJson<RaftView>(`/control/v1/members/${name}/log`, { signal }).then(
          (view) => (view.id === undefined ? 'It has not joined the cluster yet.' : view),
          errorMessage,
        );
        if (!stopped.aborted) setReads((before) => new Map(before).set(name, read));
        return POLL_MS;
      }),
    );
    return () => stops.forEach((stop) => stop());
  }, [names.join()]);
  return new Map(names.map((name) => [name, reads.get(name)]));
}
