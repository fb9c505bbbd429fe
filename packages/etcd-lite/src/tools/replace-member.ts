import { readFile } from 'node:fs/promises';
import { must, realClock, silentLogger, UsageError } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { type ClientTls, RpcError } from '@kubelab/rpc';
import { EtcdClient } from '@kubelab/rpc/client';
import type { Member, MemberAddResponse } from '@kubelab/rpc/etcd';
import { raftIdOf } from '../core/members/replicated-members.ts';
import { toolArguments } from './arguments.ts';

const USAGE = {
  usage: 'replace-member --endpoints … --name OLD --new-name NEW --peer-urls … [options]',
  summary: `Replaces a dead member. A single membership change removes it and adds the new member as a learner,
so the cluster loses no working voter. The leader promotes the learner once it has caught up.`,
  flags: {
    endpoints: {
      type: 'list',
      default: ['127.0.0.1:2379'],
      description: 'client addresses of running members',
    },
    name: { type: 'string', description: 'name of the dead member' },
    id: {
      type: 'string',
      description: 'ID of the dead member, as shown by etcdctl member list; use instead of --name',
    },
    'new-name': { type: 'string', description: 'name of the new member; default: the name of the dead one' },
    'peer-urls': {
      type: 'list',
      description: 'peer URLs of the new member; default: those of the dead one',
    },
    'client-urls': {
      type: 'list',
      description: 'client URLs of the new member; default: those of the dead one',
    },
    wait: {
      type: 'duration',
      default: 300_000,
      description: 'how long to wait until the new member is a voter; 0 does not wait',
    },
    cacert: { type: 'string', description: 'CA that signs the certificates of the members' },
    cert: { type: 'string', description: 'client certificate' },
    key: { type: 'string', description: 'private key of --cert' },
    user: { type: 'string', description: 'user to log in as, in the form name:password' },
  },
} as const;

const ALIVE_TIMEOUT_MS = 2000;
/** The cluster rejects membership changes until its members have been connected for a few seconds. */
const ADD_TIMEOUT_MS = 30_000;
const RETRY_MS = 500;

export async function replaceMember(argv: readonly string[]): Promise<void> {
  const given = toolArguments(USAGE, argv);
  if (given === undefined) return;
  const { flags, words } = given;
  if (words.length > 0) throw new UsageError(`unexpected argument "${words[0]}"`);
  if ((flags.name === undefined) === (flags.id === undefined))
    throw new UsageError('specify the member with either --name or --id');
  const tls = await tlsFrom(flags.cacert, flags.cert, flags.key);
  // Passwords may contain colons, names may not.
  const [name = '', password = ''] = /^([^:]*):?(.*)$/s.exec(flags.user ?? '')?.slice(1) ?? [];
  const clientOf = (endpoints: readonly string[]): EtcdClient =>
    new EtcdClient({
      endpoints,
      log: silentLogger,
      clock: realClock,
      ...(tls !== undefined && { tls }),
      ...(name !== '' && { user: { name, password } }),
    });
  const scheme = tls === undefined ? 'http' : 'https';
  const client = clientOf(
    flags.endpoints.map((each) => (each.includes('://') ? each : `${scheme}://${each}`)),
  );
  try {
    const old = oldMember((await client.memberList()).members, flags.name, flags.id);
    await requireDead(clientOf, old);
    const peerURLs = flags['peer-urls'] ?? old.peerURLs;
    const added = await add(client, old, peerURLs);
    const newName = flags['new-name'] ?? old.name;
    const { ID } = must(added.member, 'the new member');
    const clientUrls = flags['client-urls'] ?? old.clientURLs;
    say(
      `member ${raftIdOf(old.ID)} (${old.name}) is removed; ${raftIdOf(ID)} (${newName}) is added as a learner. Start it with:\n`,
    );
    say(startCommand(newName, peerURLs, clientUrls, added.members));
    if (flags.wait > 0) await untilVoter(client, ID, flags.wait);
  } finally {
    client.close();
  }
}

function oldMember(members: readonly Member[], name: string | undefined, id: string | undefined): Member {
  const found = members.filter((member) =>
    id === undefined ? member.name === name : raftIdOf(member.ID) === id,
  );
  const [old] = found;
  if (old === undefined) throw new Error(`member ${name ?? id} not found`);
  if (found.length > 1) throw new Error(`several members are named ${name}: select one with --id`);
  return old;
}

/**
 * Throws if the member still responds. It must be stopped first, because it may have votes and writes that
 * the cluster needs.
 */
async function requireDead(
  clientOf: (endpoints: readonly string[]) => EtcdClient,
  { name, clientURLs }: Member,
): Promise<void> {
  for (const url of clientURLs) {
    const client = clientOf([url]);
    const isAlive =
      (await client
        .status(url, { timeoutMs: ALIVE_TIMEOUT_MS })
        .then(() => true, harmless('a member that cannot report its status is what this tool replaces'))) ??
      false;
    client.close();
    if (isAlive) throw new Error(`${name} is still running at ${url}: stop it first`);
  }
}

async function add(client: EtcdClient, old: Member, peerURLs: readonly string[]): Promise<MemberAddResponse> {
  const untilMs = realClock.monotonic() + ADD_TIMEOUT_MS;
  for (;;) {
    try {
      return await client.memberAdd({
        peerURLs: [...peerURLs],
        isLearner: true,
        autoPromote: true,
        replaces: old.ID,
      });
    } catch (error) {
      const mayPass = error instanceof RpcError && /unhealthy cluster|too many learner/.test(error.details);
      if (!mayPass || realClock.monotonic() > untilMs) throw error;
      await realClock.sleep(RETRY_MS);
    }
  }
}

function startCommand(
  name: string,
  peerUrls: readonly string[],
  clientUrls: readonly string[],
  members: readonly Member[],
): string {
  const isNew = (member: Member): boolean => member.peerURLs.join() === peerUrls.join();
  const cluster = members.flatMap((member) =>
    member.peerURLs.map((url) => `${isNew(member) ? name : member.name}=${url}`),
  );
  const words = [
    'kubelab etcd-lite',
    `--name=${name}`,
    `--data-dir=${name}.etcd`,
    `--listen-peer-urls=${peerUrls.join(',')}`,
    `--initial-advertise-peer-urls=${peerUrls.join(',')}`,
    `--listen-client-urls=${clientUrls.join(',')}`,
    `--advertise-client-urls=${clientUrls.join(',')}`,
    `--initial-cluster=${cluster.join(',')}`,
    '--initial-cluster-state=existing',
  ];
  return `${words.join(' \\\n  ')}\n`;
}

async function untilVoter(client: EtcdClient, id: Member['ID'], waitMs: number): Promise<void> {
  say('\nwaiting for it to be promoted …');
  const untilMs = realClock.monotonic() + waitMs;
  while (realClock.monotonic() < untilMs) {
    const { members } = await client.memberList();
    const added = members.find(({ ID }) => ID === id);
    if (added === undefined) throw new Error(`member ${raftIdOf(id)} was removed in the meantime`);
    if (!added.isLearner) return say(`${added.name} is now a voting member`);
    await realClock.sleep(RETRY_MS);
  }
  throw new Error(
    'the new member is still a learner; it is promoted automatically once it has started and caught up',
  );
}

async function tlsFrom(ca?: string, cert?: string, key?: string): Promise<ClientTls | undefined> {
  if (ca === undefined) return undefined;
  if (cert === undefined || key === undefined) return { ca: await readFile(ca) };
  return { ca: await readFile(ca), cert: await readFile(cert), key: await readFile(key) };
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
