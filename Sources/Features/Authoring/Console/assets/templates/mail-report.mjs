// The template "Mail a report".

const text = `name: mail-report
inputs:
  recipient: {type: string, description: The address that gets the report.}
steps:
  - id: report
    transform:
      from:
        connection: erp
        query: select * from booking
      to:
        file: object://reports/report-\${{ today() }}.xlsx
  - id: sent
    mail:
      connection: office
      to: =recipient
      subject: Report of \${{ today() }}
      text: The report is attached. It has \${{ report.written }} rows.
      attachments: [=report.path]
`;

export default { name: 'mail-report', text: () => text };
