import { Agent } from 'node:https';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { lookupOnce } from '@kubelab/component-base/lookup';
import type { DriverLab, StoreAccess } from '@kubelab/lab';
import { readTlsFiles, sendRequest } from '@kubelab/lab/api';
import { fromHost, membersOf } from '@kubelab/lab/plan';
import type { StoreStatus } from './serve.ts';

/** A member that takes longer to answer is shown without its status. */
const ANSWER_MS = 700;
/** The timeout for finding the Raft log entries that belong to a trace's revisions. */
const SEARCH_MS = 5000;

/** etcd's JSON gateway encodes numbers as strings and omits zero values. */
interface StatusJson {
  readonly header?: { readonly member_id?: string; readonly revision?: string };
  readonly leader?: string;
  readonly isLearner?: boolean;
  readonly raftTerm?: string;
  readonly raftIndex?: string;
  readonly raftAppliedIndex?: string;
  readonly dbSize?: string;
}

/**
 * Reads the status of the etcd members from their JSON gateway, because a gRPC client would use too much
 * memory in the supervisor. Connections are reused, and closed when idle.
 */
export class StoreReader {
  readonly #open: () => Promise<StoreAccess>;
  #access: Promise<Pick<StoreAccess, 'urls'> & { readonly agent: Agent }> | undefined;

  constructor(open: () => Promise<StoreAccess>) {
    this.#open = open;
  }

  /**
   * Returns each member's status by name, omitting members that do not respond. By default, all are asked.
   */
  async read(only?: readonly string[]): Promise<ReadonlyMap<string, StoreStatus>> {
    const names = [...(await this.#connect()).urls.keys()].filter((name) => only?.includes(name) ?? true);
    const answers = await Promise.allSettled(
      names.map((name) => this.#ask(name, '/v3/maintenance/status', {})),
    );
    return new Map(
      answers.flatMap((answer, i) =>
        answer.status === 'fulfilled' ? [[names[i] ?? '', toStatus(answer.value as StatusJson)]] : [],
      ),
    );
  }

  /**
   * Reads an etcd member's Raft state and its latest log entries. If `since` is not 0, also finds the log
   * entry that created each revision after `since`.
   */
  log(name: string, since: number): Promise<unknown> {
    return this.#ask(name, `/debug/raft?since=${since}`, undefined, since > 0 ? SEARCH_MS : ANSWER_MS);
  }

  #connect(): Promise<Pick<StoreAccess, 'urls'> & { readonly agent: Agent }> {
    this.#access ??= this.#open().then(
      ({ urls, ca, cert, key }) => ({
        urls,
        agent: new Agent({
          keepAlive: true,
          maxSockets: 2,
          timeout: 10_000,
          ca,
          cert,
          key,
          lookup: lookupOnce,
        }),
      }),
      (error: unknown) => {
        this.#access = undefined;
        throw error;
      },
    );
    return this.#access;
  }

  async #ask(name: string, path: string, body: unknown, timeout = ANSWER_MS): Promise<unknown> {
    const { urls, agent } = await this.#connect();
    const base = urls.get(name);
    if (base === undefined) throw new Error(`no etcd member "${name}"`);
    const method = body === undefined ? 'GET' : 'POST';
    const response = await sendRequest(`${base}${path}`, { method, agent, body, timeout });
    if (response.statusCode !== 200) throw new Error(await text(response));
    return json(response);
  }
}

/** Returns the admin credentials and URLs of a local lab's etcd. */
export async function storeOfFolder({ folder, plan }: DriverLab): Promise<StoreAccess> {
  const pki = join(folder.path, 'pki/etcd');
  const members = membersOf(plan, 'etcd');
  const urls = new Map(members.map((member) => [member.name, `https://${fromHost(plan, member, 'client')}`]));
  return { urls, ...(await readTlsFiles(`${pki}/ca.crt`, `${pki}/admin.crt`, `${pki}/admin.key`)) };
}

function toStatus(status: StatusJson): StoreStatus {
  return {
    id: status.header?.member_id ?? '',
    leader: status.leader ?? '0',
    isLearner: status.isLearner === true,
    term: Number(status.raftTerm ?? 0),
    index: Number(status.raftIndex ?? 0),
    appliedIndex: Number(status.raftAppliedIndex ?? 0),
    revision: Number(status.header?.revision ?? 0),
    dbSizeBytes: Number(status.dbSize ?? 0),
  };
}
