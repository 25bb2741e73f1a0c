create table invoice (number text primary key, amount numeric(12,2) not null, currency text not null);
-- 'file' is the SHA-256 of the statement's file.
create table payment (
    file text, line integer, account text not null, payer text, purpose text, amount numeric(12,2) not null,
    currency text not null, invoice text references invoice, outcome text not null, primary key (file, line)
);
create table statement (account text, created text, number integer, primary key (account, created, number));
