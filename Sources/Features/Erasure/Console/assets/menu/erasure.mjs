// This feature's pages. pages.mjs explains the fields.

import { mayInCluster } from '../rights.mjs';

/** @param {any} console */
const isFor = console => mayInCluster(console, 'SYSTEM ERASE');

export const pages = [{ name: 'erasure', isFor, section: 'data', order: 40 }];
