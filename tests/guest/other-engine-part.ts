import assert from 'node:assert/strict';
import { labOf } from './driver-part.ts';
import type { Guest } from './guest.ts';
import { ARCHIVES, MEMBERS_ARCHIVE } from './home-disk.ts';
import { checkKill, checkOomKill, checkUp, onlyPod, webAnswers } from './lab-checks.ts';
import { step } from './steps.ts';
import { USER } from './system-disk.ts';
import { KEEPER, WEB } from './workloads.ts';

/**
 * The user account and the start and stop commands for each engine. kubelab has to find the engine's socket
 * without DOCKER_HOST or a Docker context.
 */
const ENGINES = {
  podman: {
    login: 'root',
    start: 'systemctl stop docker.socket docker && systemctl start podman.socket',
    stop: 'systemctl stop podman.socket podman && systemctl start docker',
    socket: '/run/podman/podman.sock',
  },
  'rootless-podman': {
    login: USER.name,
    start: 'systemctl --user start podman.socket',
    stop: 'systemctl --user stop podman.socket podman',
    socket: '$XDG_RUNTIME_DIR/podman/podman.sock',
  },
  'rootless-docker': {
    login: USER.name,
    // The rootless setup script expects to find the `docker` binary in the same folder as the script.
    start: [
      'mkdir ~/rootless',
      'ln -s /usr/share/docker.io/contrib/dockerd-rootless* /usr/bin/docker ~/rootless',
      'PATH=~/rootless:/usr/sbin:$PATH dockerd-rootless-setuptool.sh install --force',
      'docker context use default',
    ].join(' && '),
    stop: 'systemctl --user disable --now docker',
    socket: '$XDG_RUNTIME_DIR/docker.sock',
  },
} as const;

const SIZE = '--light --nodes 2 --node-memory 2Gi --timings light --wait 15m';

/**
 * A `docker` command that creates outdated containers like those of 0.5.0, which had no volumes for a node's
 * folders.
 */
const OLD_DOCKER = `#!/bin/sh
for word; do
  shift
  case $previous:$word in
    *:--mount | --mount:type=volume,source=*-node-?_*) ;;
    --mount:*) set -- "$@" --mount "$word" ;;
    --label:kubelab.spec=*) set -- "$@" kubelab.spec=outdated ;;
    *) set -- "$@" "$word" ;;
  esac
  previous=$word
done
exec /usr/bin/docker "$@"
`;
const NODE_FILES = '/var/lib/shop/db /root/db /home/ada/db /data/db /opt/db';

/**
 * Tests a lab on an engine other than rootful Docker. With a rootless engine, the user has no sudo rights and
 * is not in the `docker` group.
 */
export function otherEnginePart(guest: Guest, name: keyof typeof ENGINES): void {
  const { login, start, stop, socket } = ENGINES[name];
  const lab = { ...labOf(guest, 'docker', login), up: `./kubelab up --driver docker ${SIZE}` };
  const docker = `docker --host unix://${socket}`;

  step('the engine starts, and doctor accepts it', async () => {
    if (login !== 'root') {
      const leave = `gpasswd --delete ${login} docker && loginctl terminate-user ${login}`;
      // Also unload br_netfilter, because a machine without rootful Docker would not have loaded it.
      await guest.run('root', `${leave}; modprobe --remove br_netfilter`);
      assert.equal(await guest.ok(login, 'id --name --groups'), `${login}\n`);
    }
    await guest.ok(login, `${start} && ${docker} load --quiet --input ${MEMBERS_ARCHIVE}`);
    const found = new RegExp(`^ok +engine .*, ${login === 'root' ? 'rootful' : 'rootless'}, at `, 'm');
    assert.match(await guest.ok(login, './kubelab doctor --offline'), found);
  });

  if (name === 'podman')
    step('doctor suggests rules for the FORWARD policy that Docker leaves behind', async () => {
      // An earlier part may have reset the policy by disabling ufw.
      const json = await guest.ok(login, 'iptables -P FORWARD DROP && ./kubelab doctor --offline --json');
      const commands = json.match(/(?<=sudo )iptables [^\\]+/g) ?? [];
      assert.equal(commands.length, 2, json);
      await guest.ok(login, commands.join(' && '));
    });

  step('a wrapper makes the first containers look outdated', async () => {
    await guest.ok(login, 'mkdir -p ~/old && cat >~/old/docker && chmod +x ~/old/docker', {
      input: OLD_DOCKER,
    });
  });
  checkUp({ ...lab, up: `PATH=~/old:$PATH ${lab.up}` });

  step('pods of a loaded image run, and are reached through DNS, a Service and an Ingress', async () => {
    await guest.ok(login, `./kubelab load ${ARCHIVES.web.path}`);
    await lab.cluster.create(...WEB, ...KEEPER);
    await webAnswers(lab);
  });

  step('a container has its limits, and can write to its claim', async () => {
    const limits = 'cd /sys/fs/cgroup; cat memory.max cpu.max';
    assert.equal(await lab.cluster.exec(await onlyPod(lab, 'web'), limits), `${2 ** 26}\n50000 100000\n`);
    const write = 'echo kept >/data/file; cat /data/file';
    assert.equal(await lab.cluster.exec(await onlyPod(lab, 'keeper'), write), 'kept\n');
  });

  step("an update replaces a node's container, and keeps its files", async () => {
    const onNode = (script: string) => guest.ok(login, `./kubelab shell node-1 -- sh -ec '${script}'`);
    const mounts = () => guest.ok(login, `${docker} inspect --format '{{json .Mounts}}' lab-node-1`);
    const describe = `stat -c "%n %a %u:%g" ${NODE_FILES}; md5sum ${NODE_FILES}`;
    await onNode(
      `for file in ${NODE_FILES}; do seq 1000 | install -D -m 640 -o 56 -g 78 /dev/stdin $file; done`,
    );
    const before = await onNode(describe);
    assert.doesNotMatch(await mounts(), /node-1_var/);

    await guest.ok(login, './kubelab stop');
    await guest.ok(login, lab.up);

    assert.match(await mounts(), /node-1_var/);
    assert.equal(await onNode(describe), before);
    await webAnswers(lab);
    assert.equal(await lab.cluster.exec(await onlyPod(lab, 'keeper'), 'cat /data/file'), 'kept\n');
  });

  checkOomKill(lab);
  checkKill(lab);

  step('the lab is removed, including files owned by subordinate user IDs', async () => {
    const foreign = `~${login}/.kubelab/lab/images/foreign`;
    await guest.ok('root', `mkdir -p ${foreign}/folder && chown -R 100999:100999 ${foreign}`);
    await guest.ok(login, lab.down);
    const containers = `${docker} ps --all --no-trunc --format '{{.Names}} {{.Status}} {{.RunningFor}} {{.Command}}'`;
    const traces = `${containers} && ${docker} volume ls --quiet && test ! -e ~/.kubelab/lab`;
    assert.equal(await guest.ok(login, traces), '');
    await guest.ok(login, stop);
  });
}
