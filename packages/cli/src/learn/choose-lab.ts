/**
 * Chooses which of two labs a lesson runs in.
 *
 * The ordinary lab, NAME, runs its control plane outside the nodes, so that lessons can break an etcd
 * cluster. The second lab, NAME-systemd, has kubeadm-style nodes, and is only created when a lesson needs
 * such nodes.
 */
import { attempt, UsageError } from '@kubelab/component-base';
import { LabFolder, type OpenLab } from '@kubelab/lab';
import { discoverEngine, obstacleOf, threadedObstacle, WAKING_MS } from '@kubelab/lab/docker';
import type { Obstacle } from '@kubelab/lab/plan';
import { describeLab, DRIVER_NAMES, workTogether } from '@kubelab/lab/plan';
import { isBuiltIn, type Lesson, needsSystemd, oneLine, readPlace, writePlace } from '@kubelab/learn';

export const DEFAULT_LAB = 'learn';
const SUFFIX = '-systemd';

/** The values of `--name` and `--driver`. */
interface Named {
  readonly name: string;
  readonly driver: string | undefined;
}

export function isSystemdName(name: string): boolean {
  return name.endsWith(SUFFIX);
}

/**
 * Returns the lab name without its `-systemd` suffix. Passed to `--name`, this base name refers to both
 * lesson labs: the one with systemd and the one without.
 */
export function baseName(name: string): string {
  return isSystemdName(name) ? name.slice(0, -SUFFIX.length) : name;
}

/** Selects the ordinary lab or the systemd lab, depending on where a lesson was started most recently. */
export function currentLab<T extends Named>(options: T): T {
  const { name, driver } = options;
  const startedMs = (lab: string) => {
    // With the suffix, the name may be too long for a lab.
    const folder = attempt(() => new LabFolder(lab));
    return Number((folder && readPlace(folder))?.round ?? 0);
  };
  const isOther = allowsSystemd(driver) && startedMs(name + SUFFIX) > startedMs(name);
  return isOther ? { ...options, name: name + SUFFIX } : options;
}

/**
 * Makes later commands act on the lab `name`. There are two labs for lessons, with and without systemd, so
 * this ends the lesson in the other one.
 */
export function makeCurrent(name: string): void {
  const other = attempt(() => new LabFolder(isSystemdName(name) ? baseName(name) : name + SUFFIX));
  if (other !== undefined) writePlace(other, undefined);
}

/**
 * Chooses the lab for this lesson: the ordinary lab or the systemd lab, which requires Docker.
 *
 * If the systemd lab is unavailable, a third-party lesson runs in the ordinary lab, which reports the missing
 * features. The lesson may still work there, because kubelab only guesses from its text that it needs
 * systemd.
 */
export async function labFor<T extends Named>(lesson: Lesson, options: T): Promise<T> {
  if (isSystemdName(options.name) || !needsSystemd(lesson)) return options;
  const obstacle = await systemdObstacle(options);
  if (obstacle === undefined) return { ...options, name: options.name + SUFFIX };
  if (!isBuiltIn(lesson)) return options;
  throw new UsageError(
    `the lesson ${lesson.id} needs nodes with systemd, but ${obstacle.why}`,
    obstacle.mend,
  );
}

/**
 * There are two labs for lessons: an ordinary one and one with systemd. Throws a usage error if `lab` is the
 * wrong one for this lesson. The other lab is never started from the dashboard or from a lesson's terminal
 * (LEARN-2).
 */
export async function requireSuitable(lab: OpenLab, lesson: Lesson, { driver }: Named): Promise<void> {
  // The systemd lab can run every Killercoda scenario, even one that does not need systemd, because
  // Killercoda scenarios are written for clusters with systemd.
  if (describeLab(lab.plan).hasSystemd && (lesson.cluster !== undefined || needsSystemd(lesson))) return;
  const { name } = await labFor(lesson, { name: baseName(lab.plan.name), driver });
  if (name === lab.plan.name || (isSystemdName(lab.plan.name) && !describeLab(lab.plan).hasSystemd)) return;
  const flag = baseName(name) === DEFAULT_LAB ? '' : ` --name ${baseName(name)}`;
  throw new UsageError(
    `this lesson runs in another lab, "${name}"`,
    `run "kubelab learn ${oneLine(lesson.id)}${flag}" in a terminal outside the lab`,
  );
}

/** Reports whether `--driver` is unset or selects a driver that supports systemd. */
function allowsSystemd(driver: string | undefined): boolean {
  const able: readonly string[] = DRIVER_NAMES.filter((each) =>
    workTogether({ driver: each, init: 'systemd' }),
  );
  return driver === undefined || able.includes(driver);
}

async function systemdObstacle({ name, driver }: Named): Promise<Obstacle | undefined> {
  if (!allowsSystemd(driver)) return { why: 'only the docker driver has them', mend: 'leave out "--driver"' };
  if (attempt(() => new LabFolder(name + SUFFIX)) === undefined)
    return { why: `"${name}${SUFFIX}" is not a valid name for their lab`, mend: 'choose a shorter --name' };
  const engine = await discoverEngine(WAKING_MS);
  return obstacleOf(engine) ?? (await threadedObstacle(engine));
}
