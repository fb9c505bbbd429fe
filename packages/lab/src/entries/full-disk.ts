/** Finds what fills a lab's disk, and frees it. */
export { freePods, isDeletable, podsOn } from '../full-disk/free-pods.ts';
export { nodeFilesOf } from '../full-disk/node-script.ts';
export { type DiskUser, diskUsers, findFullDisk, type FullDisk, largestFile } from '../full-disk/usage.ts';
