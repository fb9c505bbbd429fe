import { rm, writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import type { ComponentContext, ComponentOptions } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { giveFilesToUser, images, startImageServer } from '@kubelab/images/member';
import { ApiClient, identityOf } from '@kubelab/lab/api';
import { ContainerLab, containerPaths, watchContainers } from '@kubelab/lab/docker';
import { giveToOwnerOf, recordedMarks } from '@kubelab/lab/folder';
import { memberCommand, type MemberPlan, membersOf, NODE_PORTS_MARKER } from '@kubelab/lab/plan';
import { isTurnTaken, SaveFolder, saveWhenReady } from '@kubelab/lab/saves';
import { type Connection, followServices } from '../cluster/follow-list.ts';
import { keepMarks } from '../cluster/nodes.ts';
import { MemberPods } from '../cluster/member-pods.ts';
import { labControl, siteOf } from '../control/lab-control.ts';
import { serveControl } from '../control/serve.ts';
import { memberPods } from '../core/member-pods.ts';
import { serveTunnel } from '../publisher/tunnel.ts';
import { TIMED_KINDS } from '../stopwatch/observe.ts';
import { Stopwatches } from '../stopwatch/stopwatches.ts';

const flags = {
  ...images.flags,
  'member-pods-server': {
    type: 'string',
    description: "the URL of the API server in which the lab's containers are shown as pods",
  },
  'host-routes': {
    type: 'list',
    default: [],
    description: 'the pod and Service networks that the Docker host routes through a node',
  },
  tunnel: {
    type: 'boolean',
    default: false,
    description:
      "let the host's publisher connect to the lab's network, and tell it when there are node ports",
  },
} as const;

type Context = ComponentContext<typeof flags>;

const CONTROL_PATHS = /^\/(v1\/(lab|members|saves|back)|containerLogs|stats)\b/;

/**
 * The `kubelab images` process, which is both the image server and the supervisor of a container lab.
 *
 * In such a lab, restarting the members is left to the container engine. The remaining supervisor tasks need
 * the engine's socket, and they run here because only the image server has access to it. The control service
 * shares the image server's port.
 */
export const containerSupervisor: ComponentOptions<typeof flags> = {
  ...images,
  flags,
  async start(context) {
    const lab = new ContainerLab(context.flags['images-dir']);
    const control = labControl(lab, context.clock);
    const imageServer = await startImageServer(context, (request, response) =>
      CONTROL_PATHS.test(request.url ?? '')
        ? serveControl(control, identityOf(request), request, response)
        : undefined,
    );
    const server = context.flags['member-pods-server'];
    if (server === undefined) return;
    const { clock, log, flags } = context;
    const pki = dirname(flags['client-ca-file']);
    const routes = flags['host-routes'];
    const stopwatches = new Stopwatches(lab, { api: new ApiClient(pki, 'members'), server, clock, log });
    context.onStop(() => stopwatches.stop());
    stopwatches.start().then(
      () => giveFilesToUser(context),
      (err: unknown) => log.warn('could not start the stopwatch', { err }),
    );
    const onFault = stopwatches.notice.bind(stopwatches);
    context.onStop(showMembers(lab, { server, pki, routes, clock, log, onFault }));
    if (flags.tunnel) {
      imageServer.on('connect', (request, socket: Socket) => void serveTunnel(request, socket));
      context.onStop(keepMarker({ api: new ApiClient(pki, 'members'), server, clock, log }, lab.images));
    }
    makeFirstSave(lab, context).catch((err: unknown) =>
      context.log.warn("could not save the lab's initial state", { err }),
    );
  },
};

interface ShowOptions extends Pick<Context, 'clock' | 'log'> {
  readonly server: string;
  readonly pki: string;
  readonly routes: readonly string[];
  /** Called when a running container has exited or was paused, unless a save or a reset is running. */
  readonly onFault: (member: string, what: string, happenedMs: number) => void;
}

/**
 * Shows the lab's components as pods, and applies the nodes' labels and taints. Returns a function that stops
 * this.
 */
function showMembers(
  lab: ContainerLab,
  { server, pki, routes, clock, log, onFault }: ShowOptions,
): () => Promise<void> {
  const watch = watchContainers(lab, routes, clock, log, async ({ name, kind }, state, happenedMs) => {
    if (!TIMED_KINDS.includes(kind) || (await isTurnTaken(new SaveFolder(lab.images).path))) return;
    onFault(name, state === 'paused' ? 'paused' : 'went down', happenedMs);
  });
  const read = async () => {
    const { plan, containers } = await watch.read();
    // A container's own command also has the flags that the user has added in a Compose file.
    const commandOf = (member: MemberPlan) =>
      member.process === undefined
        ? (containers.get(member.name)?.command ?? [])
        : memberCommand(plan, member, containerPaths(member));
    return {
      server,
      wanted: memberPods(plan, commandOf).filter(({ member }) => containers.has(member.name)),
      processes: plan.members
        .flatMap(({ name }) => containers.get(name) ?? [])
        .map(({ member, state, pid, restarts = 0, exitCode }) => ({
          name: member,
          state: state === 'restarting' ? ('waiting' as const) : state,
          pid,
          restarts,
          lastEnd: `exit ${exitCode}`,
        })),
    };
  };
  const pods = new MemberPods({ clock, log, pki, read });
  pods.start();

  // `kubelab up` labels the nodes of its labs first, and then records their marks.
  const marks = async () =>
    (await lab.own()).project === undefined
      ? recordedMarks(lab.images)
      : Object.fromEntries(membersOf((await lab.open()).plan, 'node').map(({ name }) => [name, {}]));
  const stopMarks = keepMarks({ api: new ApiClient(pki, 'members'), server, clock, log }, marks);
  return () => {
    stopMarks();
    pods.stop();
    return watch.stop();
  };
}

/**
 * Keeps a file in the images folder while any Service has a node port. The host starts the publisher when it
 * appears.
 */
function keepMarker(connection: Connection, folder: string): () => void {
  const file = join(folder, NODE_PORTS_MARKER);
  return followServices(connection, async (services) => {
    if (!services.some(({ spec }) => spec.ports?.some(({ nodePort }) => nodePort)))
      return rm(file, { force: true });
    if (pathExists(file)) return;
    await writeFile(file, '');
    await giveToOwnerOf(folder, file);
  });
}

/** `kubelab up` makes the first save of its labs itself. */
async function makeFirstSave(lab: ContainerLab, context: Context): Promise<void> {
  if (!new SaveFolder(lab.images).isFirstDue) return;
  if ((await lab.own()).project !== undefined) await saveWhenReady(() => siteOf(lab), context.signal);
  await giveFilesToUser(context);
}
