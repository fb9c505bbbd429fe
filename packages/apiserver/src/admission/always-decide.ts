import { type AdmissionPlugin, refused } from '../contracts/admission.ts';

/** Rejects everything, to test how clients handle that. */
export const alwaysDeny: AdmissionPlugin = {
  name: 'AlwaysDeny',
  validate(attributes) {
    throw refused(attributes, 'admission control is denying all modifications');
  },
};

export const alwaysAdmit: AdmissionPlugin = { name: 'AlwaysAdmit' };
