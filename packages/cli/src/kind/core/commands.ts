/** kind's commands with their flags and arguments. Pure. */
import type { Tool } from '../../stand-in/core/command-line.ts';
import { accepted } from '../../stand-in/core/decisions.ts';

const GLOBAL_FLAGS = {
  help: { type: 'boolean', short: 'h', description: 'show this help' },
  quiet: { type: 'boolean', short: 'q', description: 'write only warnings to stderr' },
  verbosity: { type: 'number', short: 'v', description: 'print a stack trace with errors if 1 or more' },
} as const;

const name = {
  type: 'string',
  short: 'n',
  description: 'the name of the cluster (default $KIND_CLUSTER_NAME, or "kind")',
} as const;
const kubeconfig = {
  type: 'string',
  description: 'the kubeconfig file to change, instead of $KUBECONFIG or ~/.kube/config',
} as const;
const internal = {
  type: 'boolean',
  description: "use the API server's address in the lab's network",
} as const;
const nodes = { type: 'list', description: 'load only into these nodes, separated by commas' } as const;

/** kind's commands, keyed by the command as it is typed. */
const KIND_COMMANDS = {
  'build node-image': {
    summary: 'Builds nothing, because kubelab does not use node images; needs KUBELAB_ANY_VERSION=1',
    flags: {},
    words: '[SOURCE]',
  },
  'create cluster': {
    summary: 'Creates a cluster and waits until it is ready',
    flags: {
      name,
      config: { type: 'string', description: 'a kind configuration file, or - for stdin' },
      image: {
        type: 'string',
        description: "a node image; for another Kubernetes version than kubelab's, set KUBELAB_ANY_VERSION=1",
      },
      retain: { type: 'boolean', description: 'keep the cluster for debugging if its creation fails' },
      wait: { type: 'duration', description: 'how long the nodes may take to be ready (at least 3m)' },
      kubeconfig,
    },
  },
  'delete cluster': { summary: 'Deletes a cluster, if it exists', flags: { name, kubeconfig } },
  'delete clusters': {
    summary: 'Deletes several clusters',
    flags: {
      all: { type: 'boolean', short: 'A', description: 'delete all clusters that "create cluster" created' },
      kubeconfig,
    },
    words: '[NAME...]',
  },
  'get clusters': { summary: 'Lists the clusters', flags: {} },
  'get nodes': {
    summary: 'Lists the nodes of a cluster',
    flags: {
      name,
      'all-clusters': { type: 'boolean', short: 'A', description: 'list the nodes of all clusters' },
    },
  },
  'get kubeconfig': { summary: 'Prints the kubeconfig of a cluster', flags: { name, internal } },
  'export kubeconfig': {
    summary: 'Adds a cluster to your kubeconfig as its current context',
    flags: { name, kubeconfig, internal },
  },
  'export logs': { summary: 'Writes the logs of a cluster to a directory', flags: { name }, words: '[DIR]' },
  'load docker-image': {
    summary: "Loads images from the host's Docker engine into the nodes",
    flags: { name, nodes },
    words: 'IMAGE...',
  },
  'load image-archive': {
    summary: 'Loads image archives into the nodes',
    flags: { name, nodes },
    words: 'FILE...',
  },
  version: { summary: 'Prints the version of kind that this command imitates', flags: {}, words: '' },
} as const satisfies Tool['commands'];

export type CommandName = keyof typeof KIND_COMMANDS;

/** The flags of `kind` without a command. `--install` is a kubelab extension. */
const ROOT_FLAGS = {
  version: { type: 'boolean', description: 'print the version' },
  install: {
    type: 'string',
    description: 'write a program named "kind" that runs this command to a directory',
  },
} as const;

export const KIND: Tool = {
  name: 'kind',
  commands: KIND_COMMANDS,
  globalFlags: GLOBAL_FLAGS,
  rootFlags: ROOT_FLAGS,
  aliases: {},
  rejected: { completion: 'use "kubelab completion", which also completes "kubelab kind"' },
  decisions: {
    'build node-image': [accepted('image= base-image= type= arch=', 'the command builds nothing')],
  },
};

export const ALL_FLAGS = {
  ...GLOBAL_FLAGS,
  ...ROOT_FLAGS,
  ...KIND_COMMANDS['create cluster'].flags,
  ...KIND_COMMANDS['delete clusters'].flags,
  ...KIND_COMMANDS['get nodes'].flags,
  internal,
  nodes,
} as const;
