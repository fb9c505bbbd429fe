/**
 * Tables that `npm run weave` generates from the sources. A document shows one between `<!-- table: NAME -->`
 * and `<!-- /table -->`.
 */
import { definitionNames, definitionOf } from '@kubelab/api/server';
import { type Feature, FEATURE_GAPS, KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';
import { type Choice, REQUIREMENTS } from '@kubelab/lab/plan';
import { parse } from 'yaml';
import { conditionText, GAPS } from '../packages/apiserver/src/unimplemented/gaps.ts';
import { KIND } from '../packages/cli/src/kind/core/commands.ts';
import { MINIKUBE } from '../packages/cli/src/minikube/core/commands.ts';
import type { Tool } from '../packages/cli/src/stand-in/core/command-line.ts';
import { flagText } from '../packages/cli/src/up/compatibility.ts';
import { CAUSES, SEVERITIES } from '../packages/inspect/src/core/why/causes.ts';
import { DIFFERENCES } from '../tests/presets/compare.ts';
import { read } from './excerpts.ts';
import { flagReference } from './flag-reference.ts';
import { metricReference } from './metric-reference.ts';

/** The first row is the header. */
type Rows = readonly (readonly string[])[];

const codes = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

/**
 * Reads `api-fields.yaml`. Its top-level keys are components, or special categories such as
 * `stored-for-others`. Each one maps type names to space-separated field names.
 */
export function listedFields(): Record<string, Record<string, string>> {
  return parse(read('scripts/api-fields.yaml')) as Record<string, Record<string, string>>;
}

function listedAs(key: string): Rows {
  const types = Object.entries(listedFields()[key] ?? {});
  return [['Type', 'Field'], ...types.map(([type, names]) => [type, codes(names.split(' '))])];
}

function droppedFields(): Rows {
  const isOff = (gate: string) => gate in KNOWN_FEATURES && !KNOWN_FEATURES[gate as Feature].isDefault;
  const rows = definitionNames()
    .map(definitionOf)
    .filter(({ id }) => /\.v\d+\.\w+$/.test(id))
    .flatMap(({ name, gates = {} }) =>
      [...Map.groupBy(Object.keys(gates), (field) => gates[field]?.find(isOff))].flatMap(([gate, fields]) =>
        gate === undefined ? [] : [[name, codes(fields), codes([gate])]],
      ),
    );
  return [['Type', 'Field', 'Feature gate'], ...rows];
}

const STAGES = { ALPHA: 'alpha', BETA: 'beta', '': 'stable', DEPRECATED: 'deprecated' } as const;

function gatesWithEffect(): Rows {
  const rows = Object.entries(KNOWN_FEATURES).flatMap(([name, { isDefault, stage, switches }]) =>
    switches === undefined ? [] : [[codes([name]), isDefault ? 'on' : 'off', STAGES[stage], switches]],
  );
  return [['Feature gate', 'Default', 'Stage', 'Enables'], ...rows];
}

function gatesWithoutEffect(): Rows {
  const gates = Object.entries(KNOWN_FEATURES).filter(([, { switches }]) => switches === undefined);
  const groups = Map.groupBy(
    gates,
    ([, { stage, isDefault, isLocked }]) =>
      `${STAGES[stage]}, ${isLocked ? 'locked ' : ''}${isDefault ? 'on' : 'off'}`,
  );
  const rows = [...groups].map(([state, group]) => [state, codes(group.map(([name]) => name))]);
  return [
    ['Stage and default', 'Feature gates'],
    ...rows.toSorted((a, b) => String(a).localeCompare(String(b))),
  ];
}

function requirements(): Rows {
  const rows = REQUIREMENTS.map(({ when, needs: [choice, ...allowed] }) => [
    Object.entries(when)
      .map(([name, value]) => codes([flagText(name as Choice, value as never)]))
      .join(' with '),
    allowed
      .map((value) => (value === false ? 'no ' : '') + codes([flagText(choice, value || true)]))
      .join(' or '),
  ]);
  const groups = Map.groupBy(rows, ([when = '']) => when);
  return [
    ['Option', 'Requires'],
    ...[...groups].map(([when, group]) => [when, group.map(([, needs]) => needs).join('; ')]),
  ];
}

/** Lists what happens to every command and flag of a tool that kubelab stands in for. */
function decisions(tool: Tool): Rows {
  const dashed = (names: readonly string[]) => codes(names.map((name) => `--${name}`));
  const paths = ['', ...Object.keys({ ...tool.commands, ...tool.rejected }).toSorted()];
  const rows = paths.flatMap((path) => {
    const aliases = Object.keys(tool.aliases).filter((alias) => tool.aliases[alias] === path);
    const command = path === '' ? 'every command' : codes([path, ...aliases]);
    const advice = tool.rejected[path];
    if (advice !== undefined) return [[command, '', `Rejected: ${advice}`]];

    const own = Object.keys(tool.commands[path]?.flags ?? tool.globalFlags).filter(
      (name) => name !== 'serve',
    );
    const others = (tool.decisions[path] ?? []).map(({ verdict, why, flags }) => [
      '',
      dashed(
        flags.map(({ name, usual }) =>
          verdict !== 'accepted' && usual[0] === 'true' ? `${name}=false` : name,
        ),
      ),
      `${verdict[0]?.toUpperCase()}${verdict.slice(1)}: ${why}`,
    ]);
    return [[command, dashed(own), 'Supported'], ...others];
  });
  return [['Command', 'Flags', 'Decision'], ...rows];
}

/** Each entry returns the rows of one table, or Markdown with several tables. */
const TABLES: Readonly<Record<string, () => Rows | string>> = {
  'command-flags': () => flagReference('commands'),
  'component-flags': () => flagReference('components'),
  'compatible-options': requirements,
  'dropped-fields': droppedFields,
  'feature-gates-with-effect': gatesWithEffect,
  'feature-gates-without-effect': gatesWithoutEffect,
  'fields-missing-without-warning': () => listedAs('missing-without-warning'),
  'kind-decisions': () => decisions(KIND),
  metrics: metricReference,
  'minikube-decisions': () => decisions(MINIKUBE),
  'preset-differences': () => [
    ['Lab', 'Difference', 'Reason'],
    ...DIFFERENCES.map((each) => [each.in.join(', '), each.what, each.why]),
  ],
  'why-causes': () => [
    ['Cause', 'Meaning', 'In a scan'],
    ...Object.entries(CAUSES).map(([name, { meaning, severity, noteFor }]) => [
      codes([name]),
      meaning,
      SEVERITIES[severity] + (noteFor === undefined ? '' : `; note for a ${noteFor.join(' or ')}`),
    ]),
  ],
  'unimplemented-feature-gates': () => [
    ['Feature gate', 'What is missing'],
    ...Object.entries(FEATURE_GAPS).map(([name, gap]) => [codes([name]), gap]),
  ],
  'unimplemented-fields': () => [
    ['Type', 'Field', 'What happens instead', 'Reported by'],
    ...GAPS.map((gap) => [
      gap.types.join(', '),
      codes(gap.fields) + conditionText(gap),
      gap.instead,
      [...(gap.isEventOnly ? [] : ['warning']), ...(gap.event ? [`\`${gap.event}\` event`] : [])].join(', '),
    ]),
  ],
};

function toMarkdown([header = [], ...rows]: Rows): string {
  return [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** Returns the document with each generated table brought up to date. */
export function withTables(document: string): string {
  return document.replaceAll(/<!-- table: (\S+) -->\n[\s\S]*?<!-- \/table -->/g, (_, name: string) => {
    const table = TABLES[name]?.();
    if (table === undefined) throw new Error(`there is no generated table "${name}"`);
    const text = typeof table === 'string' ? table : toMarkdown(table);
    return [`<!-- table: ${name} -->`, text, '<!-- /table -->'].join('\n\n');
  });
}
