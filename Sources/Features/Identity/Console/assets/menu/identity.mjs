// This feature's pages. pages.mjs explains the fields.

import { may } from '../rights.mjs';

const hasLogin = ({ about }) => about?.hasLogin === true;
const seesAudit = console => hasLogin(console) && may(console, 'AUDIT_LOG READ');

export const pages = [
    { name: 'accounts', isFor: hasLogin, section: 'other', order: 10, key: 'u' },
    { name: 'audit', isFor: seesAudit, section: 'other', order: 20 },
];
