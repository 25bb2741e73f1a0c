// The template "Import a file".

const text = `name: import-file
inputs: {trigger: object}
steps:
  - id: load
    transform:
      from: {file: =trigger.path}
      to: {connection: erp, table: booking}
`;

export default { name: 'import-file', text: () => text };
