create table customer (id integer primary key, name text not null, address text not null, email text);
create table invoice (
    number text primary key,
    customer_id integer not null references customer (id),
    due date not null,
    amount numeric(12, 2) not null,
    paid numeric(12, 2) not null default 0
);
