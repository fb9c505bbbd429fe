import { type AdmissionConfiguration, readAdmissionConfiguration } from './admission/read-configuration.ts';
import { type AuditOptions, readAuditOptions } from './audit/create-audit.ts';
import type { AuthorizerEntry } from './authz/configuration.ts';
import { readAuthorizers } from './authz/create-authorizer.ts';
import { ofFlag } from './flag-files.ts';
import type { ApiServerFlags } from './flags.ts';

/** A server's flags, and the parsed configuration files that they refer to. */
export interface Configuration {
  readonly flags: ApiServerFlags;
  readonly authorizers: readonly AuthorizerEntry[];
  readonly admission: AdmissionConfiguration;
  readonly audit: AuditOptions | undefined;
}

export function readConfiguration(flags: ApiServerFlags): Configuration {
  return {
    flags,
    authorizers: ofFlag('authorization-mode', () => readAuthorizers(flags)),
    admission: readAdmissionConfiguration(flags['admission-control-config-file']),
    audit: readAuditOptions(flags),
  };
}
