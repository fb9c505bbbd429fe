import type { Secret } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const secretFields: FieldRules<Secret> = { type: (secret) => secret.type };
