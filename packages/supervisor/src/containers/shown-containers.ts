import { spawn } from 'node:child_process';
import { type Clock, type Logger, must } from '@kubelab/component-base';
import { ApiClient } from '@kubelab/lab/api';
import { recordedMarks } from '@kubelab/lab/folder';
import type { KeptState } from '@kubelab/lab/processes';
import { keepMarks } from '../cluster/keep-marks.ts';
import { MemberPods, type ShownLab } from '../cluster/member-pods.ts';
import { podsOfMember } from '../core/member-pods.ts';
import { HostRoutes } from './host-routes.ts';
import {
  type Container,
  findOwnLab,
  isOfCompose,
  kindOf,
  list,
  type OwnContainer,
  shownMember,
} from './list.ts';

const STATES: Readonly<Record<string, KeptState>> = {
  running: 'running',
  paused: 'paused',
  restarting: 'waiting',
};
/** The engine reports changes. The containers are listed at this interval as well, in case an event was lost. */
const RELIST_MS = 60_000;

export interface ShownContainersOptions {
  readonly server: string;
  readonly pki: string;
  /** The lab's folder of images. */
  readonly images: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** Networks of the lab's pods and Services to which the machine gets routes. */
  readonly routes: readonly string[];
}

/** Shows the members of a lab of containers as pods, as the supervisor does for processes. Returns a function that stops it. */
export function showContainers(options: ShownContainersOptions): () => void {
  const { server, pki, images, clock, log, routes } = options;
  let own: OwnContainer | undefined;
  let events: ReturnType<typeof spawn> | undefined;
  let known: ShownLab | undefined;
  let knownMs = 0;
  let stopLabelling: (() => void) | undefined;
  const hostRoutes = new HostRoutes(routes, log);
  const follow = ({ filter }: OwnContainer) => {
    const words = ['events', '--filter', 'type=container', ...filter];
    events = spawn('docker', words, { stdio: ['ignore', 'pipe', 'ignore'] });
    events.stdout?.on('data', () => (known = undefined));
    events.once('error', () => undefined).once('close', () => (events = undefined));
  };
  // The nodes of a Compose lab have no settings, and no command marks them.
  const marks = async () => {
    const lab = must(own, 'it is found before the nodes are marked');
    if (!isOfCompose(lab)) return recordedMarks(images);
    const names = (await list(lab)).map(({ member }) => member).filter((name) => kindOf(name) === 'node');
    return Object.fromEntries(names.map((name) => [name, {}]));
  };
  const pods = new MemberPods({
    clock,
    log,
    pki,
    async read() {
      own ??= await findOwnLab();
      if (events === undefined) follow(own);
      stopLabelling ??= keepMarks({ api: new ApiClient(pki, 'members'), server, clock, log, marks });
      if (known === undefined || clock.monotonic() - knownMs > RELIST_MS) {
        knownMs = clock.monotonic();
        const containers = await list(own);
        known = describe(server, containers);
        // The members are shown whether or not the machine takes the routes.
        void hostRoutes.follow(own.image, containers);
      }
      return known;
    },
  });
  pods.start();
  return () => {
    pods.stop();
    stopLabelling?.();
    events?.kill();
  };
}

function describe(server: string, containers: readonly Container[]): ShownLab {
  const members = containers.toSorted((a, b) => (a.member < b.member ? -1 : 1));
  return {
    server,
    wanted: members.flatMap((each) => podsOfMember(shownMember(each), () => each.command)),
    processes: members.map(({ member, state, pid, restarts, exitCode }) => ({
      name: member,
      state: STATES[state] ?? 'down',
      pid,
      restarts,
      lastEnd: `exit ${exitCode}`,
    })),
  };
}
