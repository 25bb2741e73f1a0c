// The pages of the console itself. pages.mjs explains the fields.

export const pages = [{ name: 'about', isFor: () => true, section: 'other', order: 100 }];
