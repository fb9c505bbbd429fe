export { certificateOfDer } from './certificate.ts';
export {
  type CertificateRequest,
  certificateRequestOfPem,
} from './certificate-request.ts';
export { x509Library } from './library.ts';
export { pemBlocks } from './pem.ts';
export { checkTokenKey, tokenAlgorithm } from './token-key.ts';
