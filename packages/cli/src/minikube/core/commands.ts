/** minikube's commands with their flags and arguments. Pure. */
import type { Flags } from '@kubelab/component-base';
import type { Tool } from '../../stand-in/core/command-line.ts';
import { DECISIONS, REJECTED_COMMANDS } from './other-flags.ts';

const text = (description: string, short?: string) =>
  ({ type: 'string', description, ...(short && { short }) }) as const;
const toggle = (description: string, short?: string) =>
  ({ type: 'boolean', description, ...(short && { short }) }) as const;
const list = (description: string) => ({ type: 'list', description }) as const;
const hidden = <const S>(flag: S) => ({ ...flag, isHidden: true }) as const;

const GLOBAL_FLAGS = {
  help: toggle('show this help', 'h'),
  profile: text('the name of the cluster (default $MINIKUBE_PROFILE, or "minikube")', 'p'),
} as const;

const progress = text('use json to print the progress as CloudEvents', 'o');

const START_FLAGS = {
  addons: list('built-in add-ons to enable'),
  'apiserver-ips': list("more addresses for the API server's certificate"),
  'apiserver-name': text("another name for the API server's certificate"),
  'apiserver-names': list("more names for the API server's certificate"),
  cni: text("false to install a plugin yourself; auto, bridge and kindnet select kubelab's network"),
  'container-runtime': text('docker, containerd or cri-o', 'c'),
  cpus: text('the CPU capacity of each node'),
  'dns-domain': text("the cluster's DNS domain"),
  'download-only': toggle('the same as --dry-run, because there is nothing to download'),
  'dry-run': toggle('check the flags, and start nothing'),
  driver: text("docker, netns or hollow; minikube's other drivers select the first that works", 'd'),
  'extra-config': { ...list("a component's flag, such as kubelet.max-pods=50"), keepsCommas: true },
  'feature-gates': list('feature gates, such as Name=true'),
  ha: toggle('run three etcd members and API servers, and at least three nodes'),
  'insecure-registry': list('registries without a trusted certificate'),
  'keep-context': toggle('add the context to your kubeconfig without selecting it'),
  'kubernetes-version': text("for another version than kubelab's, set KUBELAB_ANY_VERSION=1"),
  'listen-address': text('the default address for --ports (default 127.0.0.1)'),
  memory: text('the memory capacity of each node, such as 4096 or 4g', 'm'),
  'mount-string': text('a folder to mount into the nodes, as HOST_PATH:NODE_PATH'),
  namespace: text("the namespace of the cluster's context"),
  nodes: { type: 'number', short: 'n', description: 'the number of nodes' },
  output: progress,
  ports: list('ports of the first node to publish, as [ADDRESS:]HOST_PORT:NODE_PORT'),
  'registry-mirror': list('mirrors of Docker Hub'),
  'service-cluster-ip-range': text('the CIDR range for Service cluster IPs'),
  'wait-timeout': { type: 'duration', description: 'how long to wait for each part of the cluster' },
  mount: hidden(toggle('')),
  'vm-driver': hidden(text('')),
} as const;

const node = text('the node (default: the first)', 'n');
const namespace = text('the namespace', 'n');
const url = toggle('print the address instead of opening it in a browser');
const output = text('json for output that scripts can read', 'o');
const format = text('a template such as {{.IP}}:{{.Port}}');
const document = text('json or yaml', 'o');
const all = toggle('every cluster that "minikube start" created');

/** minikube's commands, keyed by the command as it is typed. In `words`, brackets mark what is optional. */
const COMMANDS = {
  start: { summary: 'Creates a cluster, or starts a stopped one', flags: START_FLAGS },
  status: {
    summary: 'Shows the state of each node; the exit code is 0 only if all are running',
    flags: {
      output,
      format: text('a template such as {{.Host}}', 'f'),
      layout: text('nodes or cluster, for --output json', 'l'),
      node: text('show only this node', 'n'),
    },
  },
  stop: { summary: 'Stops a cluster and keeps its data', flags: { all, output: progress } },
  delete: {
    summary: 'Deletes a cluster with all its data',
    flags: { all, output: progress, purge: toggle('also delete the settings of "minikube config"') },
  },
  pause: { summary: 'Freezes a cluster', flags: { output: progress } },
  unpause: { summary: 'Unfreezes a cluster', flags: { output: progress } },
  ip: { summary: 'Prints the address at which node ports respond', flags: { node } },
  service: {
    summary: 'Prints or opens the addresses of Services',
    flags: {
      namespace,
      url,
      all: toggle('every Service in the namespace'),
      https: toggle('print https addresses'),
      format,
      wait: { type: 'number', description: 'how many seconds to wait for a running pod (default 2)' },
    },
    words: '[SERVICE...]',
  },
  'service list': {
    summary: 'Lists the Services with their addresses',
    flags: { namespace, output, format },
  },
  tunnel: {
    summary: 'Publishes the ports of load balancers on localhost until you press Ctrl+C',
    flags: {},
  },
  dashboard: { summary: "Opens kubelab's dashboard", flags: { url } },
  'addons list': { summary: 'Lists the add-ons that are built in', flags: { output } },
  'addons enable': { summary: 'Turns on a built-in add-on', flags: {}, words: 'ADDON' },
  'addons disable': { summary: 'Turns off a built-in add-on', flags: {}, words: 'ADDON' },
  ssh: {
    summary: 'Opens a shell on a node, or runs a command there',
    flags: { node },
    words: '[COMMAND...]',
  },
  cp: { summary: 'Copies a file to or from a node', flags: {}, words: 'SOURCE TARGET' },
  mount: {
    summary: 'Mounts a folder into the nodes, which restarts them',
    flags: { kill: toggle('do nothing, because a mount has no process') },
    words: '[HOST_PATH:NODE_PATH]',
  },
  logs: {
    summary: "Prints a node's log",
    flags: {
      node: text('the node (default: the first)'),
      follow: toggle('keep printing new lines', 'f'),
      length: text('print only this many lines from the end of the log', 'n'),
      file: text('write the log to this file'),
    },
  },
  kubectl: { summary: 'Runs kubectl against the cluster', flags: {}, words: '[ARGUMENT...]' },
  'docker-env': {
    summary: "Prints the variables that point docker to the first node's engine",
    flags: {
      unset: toggle('print the commands that undo this', 'u'),
      shell: text('bash, zsh or sh; none for NAME=VALUE lines'),
      output: document,
      serve: hidden(toggle('relay the socket in this process')),
    },
  },
  'image load': {
    summary: "Loads images from archives, the host's engine or a registry",
    flags: {
      daemon: toggle("use only the host's engine"),
      remote: toggle('use only the registry'),
      pull: toggle('the same as --remote'),
      overwrite: toggle('replace an image of the same name (default true)'),
    },
    words: 'IMAGE...',
  },
  'image build': {
    summary: "Builds an image with the host's engine, and loads it",
    flags: {
      tag: text('the name of the image', 't'),
      file: text('the Dockerfile, relative to PATH', 'f'),
      'build-opt': { ...list('a flag for "docker build", such as build-arg=A=b'), keepsCommas: true },
      'build-env': {
        ...list('an environment variable for "docker build", as NAME=VALUE'),
        keepsCommas: true,
      },
      push: toggle('also push the image'),
    },
    words: 'PATH',
  },
  'image ls': {
    summary: 'Lists the images on the nodes',
    flags: { format: text('short, table, json or yaml') },
  },
  'image rm': { summary: 'Removes images from the nodes', flags: {}, words: 'IMAGE...' },
  'image pull': { summary: 'Pulls images on the nodes', flags: {}, words: 'IMAGE...' },
  'image push': { summary: 'Pushes images from the first node', flags: {}, words: 'IMAGE...' },
  'image tag': { summary: 'Adds a tag to an image on the nodes', flags: {}, words: 'IMAGE TARGET' },
  'image save': {
    summary: 'Saves an image from the first node to a file, or to stdout with -',
    flags: {},
    words: 'IMAGE FILE',
  },
  'cache add': { summary: 'The same as "image load"', flags: {}, words: 'IMAGE...' },
  'cache delete': {
    summary: 'Does nothing, because there is no separate cache',
    flags: {},
    words: 'IMAGE...',
  },
  'node add': { summary: 'Adds a node', flags: {} },
  'node list': { summary: 'Lists the nodes with their addresses', flags: {} },
  'node start': { summary: 'Starts a stopped node', flags: {}, words: 'NODE' },
  'node stop': { summary: 'Stops a node', flags: {}, words: 'NODE' },
  'node delete': { summary: 'Drains a node and removes it', flags: {}, words: 'NODE' },
  profile: { summary: 'Prints or selects the default cluster', flags: {}, words: '[NAME]' },
  'profile list': { summary: 'Lists the clusters', flags: { output } },
  'config set': { summary: 'Stores a default for new clusters', flags: {}, words: 'KEY VALUE' },
  'config get': { summary: 'Prints a stored default', flags: {}, words: 'KEY' },
  'config unset': { summary: 'Removes a stored default', flags: {}, words: 'KEY' },
  'config view': {
    summary: 'Lists the stored defaults',
    flags: { format: text('a template with {{.ConfigKey}} and {{.ConfigValue}}') },
    words: '[KEY]',
  },
  'update-context': { summary: 'Adds the cluster to your kubeconfig as its current context', flags: {} },
  options: { summary: 'Prints this help', flags: {} },
  version: {
    summary: 'Prints the version of minikube that this command imitates',
    flags: { short: toggle('print only the number'), output: document },
  },
} as const satisfies Tool['commands'];

export type CommandName = keyof typeof COMMANDS;
export type FlagsOf<Name extends CommandName> = Partial<Flags<(typeof COMMANDS)[Name]['flags']>>;

export const MINIKUBE: Tool = {
  name: 'minikube',
  commands: COMMANDS,
  globalFlags: GLOBAL_FLAGS,
  rootFlags: { install: text('write a program named "minikube" that runs this command to a directory') },
  aliases: {
    resume: 'unpause',
    'image list': 'image ls',
    'image remove': 'image rm',
    'image unload': 'image rm',
  },
  rejected: REJECTED_COMMANDS,
  decisions: DECISIONS,
};
