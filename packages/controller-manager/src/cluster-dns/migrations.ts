/**
 * Brings the Corefile of an earlier release into today's form. Any save can bring such a Corefile back, so
 * the mark of this step is on the Service kube-dns, which is saved with it, and not in `lab.json`. Pure.
 */
import { defaultCorefile } from '@kubelab/api/cluster-dns';
import { type Line, readCorefile } from '@kubelab/api/corefile-syntax';

/** The Service's annotation. Without it, the Corefile may rely on settings that nodes once had built in. */
export const MIGRATED = 'kubelab.dev/corefile-migrated';

/**
 * Returns the ConfigMap's data. If an edited Corefile has to be rewritten, the original stays under another
 * key.
 */
export function migratedCorefile(
  data: Readonly<Record<string, string>>,
  clusterDomain: string,
): Readonly<Record<string, string>> {
  const { Corefile = '' } = data;
  const current = defaultCorefile(clusterDomain);
  const formerDefaults = [
    `.:53 { kubernetes ${clusterDomain} in-addr.arpa ip6.arpa forward . /etc/resolv.conf cache 30 }`,
    current.replace(/(cache 30) \{[^}]*\}/, '$1'),
  ];
  if (formerDefaults.map(wordsOf).includes(wordsOf(Corefile))) return { ...data, Corefile: current };

  const { blocks, problem } = readCorefile(Corefile);
  if (problem !== undefined || !blocks.some(isShort)) return data;
  const servers = blocks.map((server) => (isShort(server) ? writtenOut(server) : server));
  return { ...data, Corefile: format(servers, ''), 'Corefile.original': Corefile };
}

const wordsOf = (text: string) => text.trim().replaceAll(/\s+/g, ' ');
const pluginOf = (server: Line, name: string) => server.block.find(({ words }) => words[0] === name);
const lineOf = (...words: string[]): Line => ({ number: 0, words, block: [] });

/** Up to 0.4.0, the plugin `kubernetes` had no options. */
function isShort(server: Line): boolean {
  return pluginOf(server, 'kubernetes')?.block.length === 0;
}

function writtenOut(server: Line): Line {
  const zones = (pluginOf(server, 'kubernetes')?.words ?? [])
    .slice(1)
    .filter((zone) => !zone.endsWith('.arpa'));
  const options = new Map([
    ['kubernetes', [lineOf('pods', 'insecure'), lineOf('fallthrough', 'in-addr.arpa', 'ip6.arpa')]],
    ['hosts', [lineOf('fallthrough')]],
    ['cache', ['success', 'denial'].map((kind) => lineOf('disable', kind, ...zones))],
  ]);
  const plugins = server.block.map((each) => ({
    ...each,
    block: [...each.block, ...(options.get(each.words[0] ?? '') ?? [])],
  }));

  const missing = [lineOf('loadbalance'), lineOf('prometheus', ':9153')].filter(
    ({ words: [name = ''] }) => pluginOf(server, name) === undefined,
  );
  return { ...server, block: [...plugins, ...missing] };
}

function format(lines: readonly Line[], indent: string): string {
  const quoted = (word: string) => (/^$|^["#]|\s/.test(word) ? `"${word.replaceAll('"', '\\"')}"` : word);
  return lines
    .map(({ words, block }) => {
      const rest = block.length === 0 ? '' : ` {\n${format(block, `${indent}    `)}${indent}}`;
      return `${indent}${words.map(quoted).join(' ')}${rest}\n`;
    })
    .join('');
}
