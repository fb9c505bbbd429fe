/** Describes what each server block of a Corefile serves, and reads the arguments of its plugins. Pure. */
import { domainsOfZone, isInDomain, labelCount } from '@kubelab/api/corefile';
import type { Line } from '@kubelab/api/corefile-syntax';
import { absolute } from './query.ts';

export interface Zone {
  readonly domain: string;
  readonly port: number;
}

export interface ServerBlock {
  readonly zones: readonly Zone[];
  /** The block's lines by plugin name. */
  readonly plugins: ReadonlyMap<string, readonly Line[]>;
}

/** Throws an error with CoreDNS's message if two blocks have the same zone. */
export function serverBlocks(blocks: readonly Line[]): ServerBlock[] {
  const servers = blocks.map(({ words, block }) => ({
    zones: words.flatMap((zone) =>
      domainsOfZone(zone).map((domain) => ({ domain, port: Number(/:(\d+)$/.exec(zone)?.[1] ?? 53) })),
    ),
    plugins: Map.groupBy(block, (line) => line.words[0] ?? ''),
  }));
  const seen = new Set<string>();
  for (const { domain, port } of servers.flatMap(({ zones }) => zones)) {
    const zone = `dns://${absolute(domain)}:${port}`;
    if (seen.has(zone)) throw new Error(`cannot serve ${zone} - it is already defined`);
    seen.add(zone);
  }
  return servers;
}

/** Returns the arguments of each occurrence of a plugin's option. */
export function optionsOf(plugin: Line | undefined, name: string): (readonly string[])[] {
  return plugin?.block.filter(({ words }) => words[0] === name).map(({ words }) => words.slice(1)) ?? [];
}

/** Returns the arguments of a plugin's option, or undefined if the option is absent. */
export function optionOf(plugin: Line | undefined, name: string): readonly string[] | undefined {
  return optionsOf(plugin, name).at(-1);
}

/** Returns the domains of these zones, or `otherwise` if there are none. */
export function domainsOr(zones: readonly string[], otherwise: readonly string[]): readonly string[] {
  return zones.length === 0 ? otherwise : zones.flatMap(domainsOfZone);
}

/** Returns the most specific of the domains that contain the name. */
export function domainOf(name: string, domains: readonly string[]): string | undefined {
  return domains
    .filter((domain) => isInDomain(name, domain))
    .sort((a, b) => labelCount(b) - labelCount(a))[0];
}

/** Returns the domains in which a plugin passes the names that it does not know to the next plugin. */
export function fallthroughOf(plugin: Line): readonly string[] {
  const zones = optionOf(plugin, 'fallthrough');
  return zones === undefined ? [] : domainsOr(zones, ['.']);
}

export function integerOf(text: string | undefined, what: string, least: number, most: number): number {
  if (!/^\d+$/.test(text ?? '') || Number(text) < least || Number(text) > most)
    throw new Error(`${what} must be in range [${least}, ${most}]: ${text ?? 'no value'}`);
  return Number(text);
}

const POSIX_CLASSES: ReadonlyMap<string, string> = new Map([
  ['alnum', '0-9A-Za-z'],
  ['alpha', 'A-Za-z'],
  ['digit', '0-9'],
  ['lower', 'a-z'],
  ['xdigit', '0-9A-Fa-f'],
]);

/** Compiles a regular expression in Go's syntax. Names are matched in lower case. */
export function goRegExp(pattern: string): RegExp {
  const source = pattern
    .replace(/^\(\?i\)/, '')
    .replaceAll('(?P<', '(?<')
    .replaceAll(/\[:(\w+):\]/g, (whole, name: string) => {
      const range = POSIX_CLASSES.get(name);
      if (range === undefined) throw new Error(`the character class ${whole} is not supported`);
      return range;
    });
  return new RegExp(source, pattern.startsWith('(?i)') ? 'i' : '');
}
