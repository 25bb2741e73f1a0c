// The template "Import a file". What is empty, its forms ask for.

const text = `name: import-file
inputs: {trigger: object}
steps:
  - id: load
    transform:
      from: {file: =trigger.path}
      to: {connection: '', table: ''}
  - id: report
    mail:
      connection: ''
      subject: \${{ load.written }} rows loaded from \${{ trigger.name }}
      text: |
        The file \${{ trigger.name }} is loaded.

        Rows read: \${{ load.read }}
        Rows written: \${{ load.written }}
`;

export default { name: 'import-file', text: () => text };
