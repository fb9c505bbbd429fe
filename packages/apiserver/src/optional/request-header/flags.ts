import type { Flags, FlagSpecs } from '@kubelab/component-base';

export const FLAGS = {
  'requestheader-client-ca-file': {
    type: 'string',
    description: 'the CA that verifies front proxies, which name the user of a request in headers',
  },
  'requestheader-allowed-names': {
    type: 'list',
    default: [],
    description: "the common names that a front proxy's certificate may have; if empty, any name is allowed",
  },
  'requestheader-username-headers': {
    type: 'list',
    default: ['X-Remote-User'],
    description: "the headers with the user's name",
  },
  'requestheader-uid-headers': { type: 'list', default: [], description: "the headers with the user's uid" },
  'requestheader-group-headers': {
    type: 'list',
    default: ['X-Remote-Group'],
    description: "the headers with the user's groups",
  },
  'requestheader-extra-headers-prefix': {
    type: 'list',
    default: ['X-Remote-Extra-'],
    description: "the prefixes of the headers with the user's extra fields",
  },
} as const satisfies FlagSpecs;

export type RequestHeaderFlags = Flags<typeof FLAGS>;
