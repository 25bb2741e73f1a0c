create table invoice (number text primary key, amount numeric(12,2) not null, currency text not null);
create table payment (
    file text, line integer, account text not null, payer text, purpose text, amount numeric(12,2) not null,
    currency text not null, invoice text references invoice, outcome text not null, primary key (file, line)
);
