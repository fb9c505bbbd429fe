export {
  createAuthority,
  createServiceAccountKeys,
  issueCertificate,
  type KeyPair,
} from './authority.ts';
export * from './kubeconfig.ts';
export * from './lab-pki.ts';
export * from './requests.ts';
