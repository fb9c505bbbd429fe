/**
 * Collects the settings that a lab cannot apply. Pure.
 * Invariants
 *   SETTINGS-1  a setting takes effect, or the command fails; only one that cannot matter in a lab is ignored
 */
import { KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import type { LabConfig } from '@kubelab/lab/plan';

export interface Tell {
  /** Reports a setting that cannot matter in a lab, or anything else that the user should know. */
  (notice: string): void;
  /** Reports a setting that could matter. The command fails once all of them are known. */
  readonly reject: (setting: string, why: string) => undefined;
  /** Reports a setting that selects a Kubernetes version, such as a node image. */
  readonly version: (setting: string, version: string | undefined) => void;
}

type Found = Pick<LabConfig, 'notices' | 'unsupported' | 'otherVersions'>;

const minorOf = (version = '') => /\d+\.\d+/.exec(version)?.[0];

export function collectNotices(earlier: Found = { notices: [] }) {
  const notices = new Set(earlier.notices);
  const unsupported = new Set(earlier.unsupported);
  const otherVersions = new Set(earlier.otherVersions);

  const tell: Tell = Object.assign((notice: string) => void notices.add(notice), {
    reject: (setting: string, why: string) => void unsupported.add(`${setting} is not supported: ${why}`),
    version(setting: string, version: string | undefined) {
      const isOwn =
        /^(stable|latest)$/.test(version ?? '') || minorOf(version) === minorOf(KUBERNETES_VERSION);
      if (!isOwn) otherVersions.add(setting);
    },
  });
  const found = () => ({
    notices: [...notices],
    unsupported: [...unsupported],
    otherVersions: [...otherVersions],
  });
  return { tell, found };
}

/** Throws one usage error that lists all the problems, if there are any. */
export function requireNone(problems: readonly string[], hint: string): void {
  if (problems.length === 1) throw new UsageError(problems.join(), hint);
  if (problems.length > 1)
    throw new UsageError(
      [`${problems.length} settings cannot be applied:`, ...problems].join('\n  - '),
      hint,
    );
}

export function requireSupported({ unsupported = [] }: Found): void {
  requireNone(unsupported, `leave ${unsupported.length === 1 ? 'the setting' : 'them'} out to continue`);
}
