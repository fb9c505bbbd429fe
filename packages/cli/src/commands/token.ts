import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isStatus, Secret } from '@kubelab/api';
import { realRandom, rfc3339, UsageError } from '@kubelab/component-base';
import { askSupervisor, type OpenLab, openLab } from '@kubelab/lab';
import { apiAddress, describeLab, JOIN_GROUP, parseToken } from '@kubelab/lab/plan';
import { KUBELAB } from '@kubelab/lab/self';
import { caCertificateHash } from '@kubelab/pki/cluster-info';
import { adminClient } from '../cluster/clients.ts';
import { defineCommand } from '../command.ts';
import { writeJoinObjects } from '../join/join-objects.ts';
import { tell } from '../terminal.ts';

const TYPE = 'bootstrap.kubernetes.io/token';
const NAMESPACE = 'kube-system';
const DAY_MS = 86_400_000;

export const token = defineCommand({
  usage: 'token <create|list|delete> [id]',
  summary:
    'Manages the bootstrap tokens with which nodes join a running lab. "create" prints the command that joins a node.',
  flags: {
    ttl: {
      type: 'duration',
      default: DAY_MS,
      description: 'how long a new token is valid; 0 means that it never expires',
    },
    description: { type: 'string', description: 'a description of the new token' },
  },
  words: [1, 2],
  suggest: [(_, [verb]) => (verb === undefined ? ['create', 'list', 'delete'] : [])],
  async run({ flags, words: [verb = '', id] }) {
    const lab = await openLab(flags.name);
    switch (verb) {
      case 'create':
        return tell(await create(lab, flags.ttl, flags.description));
      case 'list':
        process.stdout.write(await list(lab));
        return;
      case 'delete':
        await remove(lab, id);
        return tell(`bootstrap token "${id}" deleted`);
      default:
        throw new UsageError(`unknown command "token ${verb}"`, 'use create, list or delete');
    }
  },
});

async function create(lab: OpenLab, ttlMs: number, description: string | undefined): Promise<string> {
  const [id, secret] = [randomText(6), randomText(16)];
  using client = await adminClient(lab);
  await writeJoinObjects(client, lab);
  if (describeLab(lab.plan).hasBridge) await askSupervisor(lab.folder.socket, { op: 'links' });
  await client.create(Secret, {
    metadata: { name: `bootstrap-token-${id}`, namespace: NAMESPACE },
    type: TYPE,
    stringData: {
      'token-id': id,
      'token-secret': secret,
      'usage-bootstrap-authentication': 'true',
      'usage-bootstrap-signing': 'true',
      'auth-extra-groups': JOIN_GROUP,
      ...(description === undefined ? {} : { description }),
      ...(ttlMs === 0 ? {} : { expiration: rfc3339(Date.now() + ttlMs) }),
    },
  });
  const hash = caCertificateHash(await readFile(join(lab.folder.path, 'pki/ca.crt'), 'utf8'));
  return `${KUBELAB} join ${apiAddress(lab.plan)} --token ${id}.${secret} --discovery-token-ca-cert-hash ${hash}`;
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyz0123456789';

function randomText(length: number): string {
  return Array.from({ length }, () => LETTERS[realRandom.int(LETTERS.length)]).join('');
}

async function list(lab: OpenLab): Promise<string> {
  using client = await adminClient(lab);
  const { items } = await client.list(Secret, { namespace: NAMESPACE, fieldSelector: `type=${TYPE}` });
  const rows = items.map(({ data = {} }) => {
    const field = (name: string) => Buffer.from(data[name] ?? '', 'base64').toString();
    return [field('token-id'), field('expiration') || '<forever>', field('description') || '<none>'];
  });
  return [['TOKEN ID', 'EXPIRES', 'DESCRIPTION'], ...rows]
    .map(([id = '', expires = '', text = '']) => `${id.padEnd(11)}${expires.padEnd(23)}${text}\n`)
    .join('');
}

async function remove(lab: OpenLab, text: string | undefined): Promise<void> {
  const id = text === undefined ? undefined : (parseToken(text)?.id ?? text);
  if (id === undefined || !/^[a-z0-9]{6}$/.test(id))
    throw new UsageError('a token ID is required', 'run "kubelab token list" to see the IDs');
  using client = await adminClient(lab);
  await client
    .delete(Secret, { name: `bootstrap-token-${id}`, namespace: NAMESPACE })
    .catch((error: unknown) => {
      throw isStatus(error, 'NotFound') ? new UsageError(`bootstrap token "${id}" not found`) : error;
    });
}
