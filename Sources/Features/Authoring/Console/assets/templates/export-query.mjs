// The template "Export a query".

const text = `name: export-query
steps:
  - id: export
    transform:
      from:
        connection: erp
        query: select * from booking
      to:
        # The extension chooses the format: .xlsx, .csv, .json or .xml.
        file: object://exports/bookings-\${{ today() }}.xlsx
outputs:
  file: =export.path
  rows: =export.written
`;

export default { name: 'export-query', text: () => text };
