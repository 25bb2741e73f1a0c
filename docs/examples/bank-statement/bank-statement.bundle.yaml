name: bank-statement
description: Checks the balances of a CAMT.053 statement, version 02 or 08, matches its credits to open invoices, and mails a summary.
inputs: {file: string, recipient: string}
steps:
  - id: unbalanced
    transform:
      from: {file: =file, format: xml, element: Stmt}
      split: Ntry
      schema:
        account: {path: ../Acct/Id/IBAN, required: true}
        balances: {path: ../Bal, type: list}
        amount: {path: Amt, type: number, decimal: ".", default: 0}
        direction: {path: CdtDbtInd, default: null}
        status: {path: [Sts/Cd, Sts], default: null}
      map: >                                  # ITBD is the balance between two pages
        {signed: function(b) (if assert(b, b != null, "a balance is missing").CdtDbtInd = "DBIT" then -1 else 1)
           * number(replace(b.Amt._text, "[.]$", "")),
         row: {account: account,
           opening: signed(balances[item.Tp.CdOrPrtry.Cd in ("OPBD", "PRCD", "ITBD")][1]),
           closing: signed(balances[item.Tp.CdOrPrtry.Cd in ("CLBD", "ITBD")][-1]),
           change: if status != "BOOK" then 0 else if direction = "DBIT" then -amount else amount}}.row
      group: {by: [account, opening, closing], sum: {change: change}, where: opening + change != closing}
  - if: count(unbalanced.rows) > 0
    fail: {code: UNBALANCED, message: "The entries do not lead to the closing balance: ${{ to json(unbalanced.rows) }}"}
  - {id: content, file: {action: hash, path: =file}}     # banks reuse names, and send a file twice
  - id: booked
    accept: ["missing-field:NtryDtls/TxDtls"] # some banks send no details
    transform:
      from: {file: =file, format: xml, element: Ntry, allowEmpty: true}     # a day without bookings
      split: NtryDtls/TxDtls                  # a batch booking has several; ../.. is the Ntry
      schema:
        account: {path: ../../../Acct/Id/IBAN, required: true}
        status: {path: [../../Sts/Cd, ../../Sts], required: true}
        direction: {path: [CdtDbtInd, ../../CdtDbtInd], required: true}
        total: {path: ../../Amt, type: number, decimal: ".", required: true}
        currency: {path: ../../Amt/@Ccy, required: true}
        part: {path: [Amt, AmtDtls/TxAmt/Amt], type: number, decimal: ".", default: null}
        parts: {path: count(../../NtryDtls/TxDtls), type: integer, check: parts < 2 or part != null}
        payer: {path: [RltdPties/Dbtr/Pty/Nm, RltdPties/Dbtr/Nm], default: null}
        purpose: {path: [RmtInf/Strd/CdtrRefInf/Ref, RmtInf/Ustrd, ../../AddtlNtryInf], join: "", default: null}
      where: status = "BOOK" and direction = "CRDT"
      lookup:
        invoice:
          from:
            connection: erp
            query: select number, amount, currency from invoice where number not in
              (select invoice from payment where outcome = 'paid' and file <> :file) order by number
            parameters: {file: =content.hash}
          key: [number]
          match: extract(upper case(get or else(purpose, "")), "R-[0-9]{5}")[1]
          onMissing: keep
      variables: {file: =content.hash}
      map: >
        {file: file, line: index, account: account, payer: payer, purpose: purpose, currency: currency,
         amount: if parts > 1 then part else total,
         outcome: if invoice = null then "no open invoice"
           else if invoice.amount = amount and invoice.currency = currency then "paid" else "other amount",
         invoice: invoice.number}
      to: {connection: erp, table: payment, key: [file, line]}
  - sql:
      connection: erp
      statement: update payment set outcome = 'paid twice' where file = :file and outcome = 'paid' and line not in
        (select min(line) from payment where file = :file and outcome = 'paid' group by invoice)
      parameters: {file: =content.hash}
  - id: totals
    sql:
      connection: erp
      query: >
        select outcome, currency, count(*) as payments, round(sum(amount), 2) as amount from payment
        where file = :file group by outcome, currency order by outcome, currency
      parameters: {file: =content.hash}
  - mail:
      connection: office
      to: =recipient
      subject: "Bank statement: ${{ booked.written }} credits"
      text: >
        =string join(for t in totals.rows return t.outcome + ": " + string(t.payments) + ", "
          + format number(t.amount, "#,##0.00", "en-GB") + " " + t.currency, "\n")
  - id: numbered
    transform:
      from: {file: =file, format: xml, element: Stmt}
      schema:
        account: {path: Acct/Id/IBAN, default: null}
        created: {path: [CreDtTm, ../GrpHdr/CreDtTm], default: null}
        number: {path: ElctrncSeqNb, type: integer, default: null}
      where: account != null and created != null and number != null
      to: {connection: erp, table: statement, key: [account, created, number]}
  - id: gaps                                  # the numbers may begin again with 1, and pages share one
    sql:
      connection: erp
      query: >
        select account, previous, number from (select account, number,
          lag(number) over (partition by account order by created, number) as previous from statement) as pairs
        where number not in (1, previous, previous + 1) and previous is not null order by account, number
  - if: count(gaps.rows) > 0
    alarm: {name: bank-statement-missing, summary: "Ask the bank for the statements between: ${{ to json(gaps.rows) }}"}
