/**
 * Reads the state of each feature gate in one release, from upstream's lists of how the gates changed over
 * time.
 */
import { parse } from 'yaml';
import type { Sources } from './sources.ts';

/**
 * The stage is spelled as in the metric `kubernetes_feature_enabled`, where it is empty for a stable feature.
 */
export type GateRow = readonly [stage: string, isDefault: boolean, isLocked: boolean];
export type GateTable = Readonly<Record<string, GateRow>>;

interface Gate {
  readonly name: string;
  /** The states that the gate has had, oldest first. */
  readonly versionedSpecs: readonly {
    readonly version: string;
    readonly preRelease: string;
    readonly default: boolean;
    readonly lockToDefault: boolean;
  }[];
}

const STAGES: Readonly<Record<string, string>> = {
  Alpha: 'ALPHA',
  Beta: 'BETA',
  GA: '',
  Deprecated: 'DEPRECATED',
};

/** Returns the gates of Kubernetes 1.`minor` in alphabetical order. */
export function gateTable(sources: Sources, minor: number): GateTable {
  const gates = [...(parse(sources('gates')[0].text) as Gate[]), ...clientGates(sources)];
  const rows = gates.flatMap(({ name, versionedSpecs }) => {
    const reached = versionedSpecs.filter(({ version }) => Number(version.split('.')[1]) <= minor);
    // A second state for the same release applies only with a raised --min-compatibility-version, so the
    // first one is the default.
    const state = reached.find(({ version }) => version === reached.at(-1)?.version);
    if (state === undefined) return [];
    const stage = STAGES[state.preRelease];
    if (stage === undefined)
      throw new Error(`feature gate ${name} has the unknown stage "${state.preRelease}"`);
    return [[name, [stage, state.default, state.lockToDefault]] as const];
  });
  return Object.fromEntries(rows.sort(([a], [b]) => (a.toLowerCase() < b.toLowerCase() ? -1 : 1)));
}

/** Every component also accepts the gates of client-go, which are only listed in its Go source. */
function clientGates(sources: Sources): Gate[] {
  const [{ path, text }] = sources('clientGates');
  const gates = [...text.matchAll(/^\t(\w+): \{\n(.*?)^\t\},/gms)].map(([, name = '', body = '']) => ({
    name,
    versionedSpecs: [...body.matchAll(/^\t\t\{.*/gm)].map(([line]) => ({
      version: /"(1\.\d+)"/.exec(line)?.[1] ?? '',
      preRelease: /\bPreRelease: (\w+)/.exec(line)?.[1] ?? '',
      default: /\bDefault: true/.test(line),
      lockToDefault: /\bLockToDefault: true/.test(line),
    })),
  }));
  const isComplete = ({ versionedSpecs: specs }: Gate) =>
    specs.length > 0 && specs.every(({ version }) => version !== '');
  if (gates.length === 0 || !gates.every(isComplete))
    throw new Error(`cannot read the feature gates in ${path}`);
  return gates;
}

/**
 * Generates `generated/feature-gates.ts`. It is TypeScript rather than JSON, so that the stages have literal
 * types.
 */
export function gatesSource(gates: GateTable): string {
  const lines = Object.entries(gates).map(
    ([name, [stage, isDefault, isLocked]]) => `  ${name}: ['${stage}', ${isDefault}, ${isLocked}],\n`,
  );
  const comment = "/** Each feature gate's stage, its default, and whether it is locked to the default. */";
  return `${comment}\nexport const UPSTREAM_GATES = {\n${lines.join('')}} as const;\n`;
}
