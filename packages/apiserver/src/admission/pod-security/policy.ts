import { type FieldError, invalid } from '@kubelab/api';

/** From the least to the most strict. */
const LEVELS = ['privileged', 'baseline', 'restricted'] as const;
export type Level = (typeof LEVELS)[number];

/**
 * The level and version that a namespace requires in one mode. `minor` is the Kubernetes minor version, or
 * `latest` for the server's version.
 */
export interface LevelVersion {
  readonly level: Level;
  readonly minor: number | 'latest';
}

export interface Policy {
  readonly enforce: LevelVersion;
  readonly audit: LevelVersion;
  readonly warn: LevelVersion;
}

const LABEL_PREFIX = 'pod-security.kubernetes.io/';
const PRIVILEGED: LevelVersion = { level: 'privileged', minor: 'latest' };
type Labels = Readonly<Record<string, string>>;

/**
 * Settings from `--admission-control-config-file`: defaults for namespaces without labels, and exemptions.
 */
export interface PodSecurityDefaults {
  /** The default levels and versions, in the same format as a namespace's Pod Security labels. */
  readonly labels: Labels;
  readonly exemptions: {
    readonly usernames: readonly string[];
    readonly namespaces: readonly string[];
    readonly runtimeClasses: readonly string[];
  };
}

/**
 * Reads the Pod Security policy from a namespace's labels. Invalid labels are returned in `errors`. An
 * invalid level counts as `restricted` for `enforce`, and as `privileged` for `audit` and `warn`.
 */
export function policyOf(
  labels: Labels | undefined,
  defaults: Labels = {},
): {
  readonly policy: Policy;
  readonly errors: FieldError[];
} {
  const errors: FieldError[] = [];
  const enforce = read('enforce', 'restricted');
  const audit = read('audit', 'privileged');
  let warn = read('warn', 'privileged');
  // `warn` defaults to the `enforce` level, so that users are warned about workloads whose pods would be
  // rejected.
  const isValid = LEVELS.some((level) => level === labels?.[`${LABEL_PREFIX}enforce`]);
  if (
    labels?.[`${LABEL_PREFIX}warn`] === undefined &&
    isValid &&
    compareLevels(enforce.level, warn.level) > 0
  ) {
    const minor = labels?.[`${LABEL_PREFIX}warn-version`] === undefined ? enforce.minor : warn.minor;
    warn = { level: enforce.level, minor };
  }
  return { policy: { enforce, audit, warn }, errors };

  function read(mode: string, levelWhenWrong: Level): LevelVersion {
    let { level, minor } = PRIVILEGED;
    const levelText = labels?.[LABEL_PREFIX + mode] ?? defaults[LABEL_PREFIX + mode];
    if (levelText !== undefined) {
      const known = LEVELS.find((candidate) => candidate === levelText);
      if (known === undefined) refuse(mode, levelText, `must be one of ${LEVELS.join(', ')}`);
      level = known ?? levelWhenWrong;
    }
    const versionLabel = `${LABEL_PREFIX}${mode}-version`;
    const versionText = labels?.[versionLabel] ?? defaults[versionLabel];
    if (versionText !== undefined && versionText !== 'latest') {
      const match = /^v1\.(0|[1-9]\d{0,4})$/.exec(versionText);
      if (match === null) refuse(`${mode}-version`, versionText, 'must be "latest" or "v1.x"');
      else minor = Number(match[1]);
    }
    return { level, minor };
  }

  function refuse(label: string, badValue: string, detail: string): void {
    errors.push(invalid(`metadata.labels[${LABEL_PREFIX}${label}]`, badValue, detail));
  }
}

/** Compares two levels. Returns a positive number if `a` is stricter than `b`. */
export function compareLevels(a: Level, b: Level): number {
  return LEVELS.indexOf(a) - LEVELS.indexOf(b);
}

export function levelText({ level, minor }: LevelVersion): string {
  return `${level}:${minor === 'latest' ? 'latest' : `v1.${minor}`}`;
}

export function isPrivileged({ enforce, audit, warn }: Policy): boolean {
  return [enforce, audit, warn].every(({ level }) => level === 'privileged');
}
