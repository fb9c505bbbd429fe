import { useEffect, useState } from 'preact/hooks';
import { plainText } from '@kubelab/inspect/plain-text';
import { entryWords, type LogEntry } from '../../../src/core/log-words.ts';
import { askJson } from '../api/http.ts';
import { type Lab, lab as labStore, type Member, operate, type Operation } from '../api/lab.ts';
import { poll } from '../api/poll.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { memberActions, KillOrStart, toneOf } from '../board/members.tsx';
import { Menu } from '../shell/menu.tsx';
import { notifyOnError } from '../shell/notices.tsx';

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

const POLL_MS = 700;
/** A member is shown as lagging once it is this many entries behind. A smaller lag is normal, because replication takes time. */
const LAGS_FROM = 5;

/** The etcd view: the leader, the log position of each member, and a summary of the latest entries. */
export function StorePage() {
  const lab = useStore(labStore);
  const views = useRaftViews(lab);
  const members = (lab?.members ?? []).filter(({ kind }) => kind === 'etcd');
  const names = new Map([...views].map(([name, { id }]) => [id, name]));
  const end = Math.max(1, ...[...views.values()].map(({ lastIndex }) => lastIndex));
  const leader = [...views].find(([, { role }]) => role === 'leader')?.[0];
  const shown = views.get(leader ?? '') ?? [...views.values()][0];
  if (lab !== undefined && lab.members.length > 0 && members.every(({ program }) => program !== undefined))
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
          {leader === undefined ? 'etcd has no leader.' : `${leader} is the leader.`}
          <small>
            {leader === undefined
              ? 'Writes are blocked until a majority of members elects a leader.'
              : `Term ${shown?.term}. An entry is committed once a majority of members has stored it.`}
          </small>
        </h1>
      </header>
      <div class="store-members">
        {members.map((member) => (
          <StoreMember
            key={member.name}
            member={member}
            view={views.get(member.name)}
            end={end}
            names={names}
          />
        ))}
      </div>
      {shown !== undefined && (
        <section class="card block log-entries">
          <h2>Latest Raft log entries</h2>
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
  readonly view: RaftView | undefined;
  readonly end: number;
  readonly names: ReadonlyMap<string, string>;
}

function StoreMember({ member, view, end, names }: MemberProps) {
  const act = (_: Member, operation: Operation) => notifyOnError(() => operate(member.name, operation));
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
          {!source.isReadOnly && <KillOrStart member={member} onAct={act} />}
          <Menu label={`Actions for ${member.name}`} items={memberActions(member, act)}>
            ⋯
          </Menu>
        </span>
      </header>
      {view === undefined ? (
        <p class="quiet">
          {member.state === 'running' ? 'This member is not responding.' : `This member is ${member.state}.`}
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

function useRaftViews(lab: Lab | undefined): ReadonlyMap<string, RaftView> {
  const [views, setViews] = useState<ReadonlyMap<string, RaftView>>(new Map());
  const running = (lab?.members ?? [])
    .filter(({ kind, state, program }) => kind === 'etcd' && state === 'running' && program === undefined)
    .map(({ name }) => name)
    .join(' ');
  useEffect(() => {
    const names = running.split(' ').filter(Boolean);
    return poll(async (signal) => {
      const answers = await Promise.allSettled(
        names.map((name) => askJson<RaftView>(`/control/v1/members/${name}/log`)),
      );
      const found = answers.flatMap((answer, i): [string, RaftView][] =>
        answer.status === 'fulfilled' && answer.value.id !== undefined
          ? [[names[i] ?? '', answer.value]]
          : [],
      );
      if (!signal.aborted) setViews(new Map(found));
      return POLL_MS;
    });
  }, [running]);
  return views;
}
