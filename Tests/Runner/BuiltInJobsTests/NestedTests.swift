import JSON
import JobKit
import Testing

@testable import Rows

/// Paths, `split`, lists inside JSON objects, and XML with namespaces.
@Suite struct NestedTests {
    private static let statement = """
        <D xmlns:n='u'><S id='s1'><A><I>DE1</I></A><X>unused</X>\
        <N><M c='EUR'>30</M><G><T><M>10</M><U l='en'>a</U><U>b</U></T></G><G><T><n:M>20</n:M></T></G><Z>late</Z></N>\
        <N><M c='CHF'>5</M></N></S>\
        <S id='s2'><A><I>DE2</I></A><N><M c='EUR'>1</M><G><T><P k='x'>7</P><P k='y'>8</P></T></G></N></S></D>
        """

    /// Apostrophes stand for quotes in both arguments and in the result. A failure is its message.
    private static func rows(_ text: String, _ from: String, _ more: String = "") async throws -> String {
        var result = ""
        try await Workbench.with { bench async throws in
            try bench.write("in", text)
            do {
                let with = "{'from':{'file':'in',\(from)}\(more)}".replacing("'", with: "\"")
                let output = try await bench.run("transform", with).objectValue
                result = output?["text"]?.stringValue ?? output?["rows"]?.compact ?? ""
            } catch let failure as JobFailure {
                result = failure.description
            }
        }
        return result.replacing("\"", with: "'")
    }

    @Test(arguments: [
        ("{'path':'../../../A/I'}", "'DE1','DE1','DE1','DE2'"), ("{'path':'../../../@id'}", "'s1','s1','s1','s2'"),
        ("{'path':['M','../../M'],'type':'number'}", "10,20,5,1"), ("{'path':'../../M/@c'}", "'EUR','EUR','CHF','EUR'"),
        ("{'path':'U','join':'+'}", "'a+b',null,null,null"), ("{'path':'U','type':'list'}", "['a','b'],[],[],[]"),
        ("{'path':'U[2]'}", "'b',null,null,null"), (#"{'path':'P[@k=\'y\']'}"#, "null,null,null,'8'"),
        ("{'path':'count(../../G/T)','type':'integer'}", "2,2,0,1"), ("{'path':'../../Z'}", "'late','late',null,null"),
        ("{'path':'../../../A','type':'any'}", "{'I':'DE1'},{'I':'DE1'},{'I':'DE1'},{'I':'DE2'}"),
    ])
    func `a path gives a value for each item, and for an element without items`(field: String, values: String)
        async throws
    {
        let more = ",'split':'G/T','schema':{'v':\(field)},'map':'v'"

        #expect(try await Self.rows(Self.statement, "'format':'xml','element':'N'", more) == "[\(values)]")
    }

    @Test(arguments: [
        ("N", "'schema':{'v':{'path':'G/T/U'}}", "not an array. Set 'join'"),
        ("N", "'schema':{'v':{'path':'G[1]'}}", "not an object. Set 'path'"),
        ("N", "'schema':{'v':{'path':'Q'}}", "No row has 'v' where the schema looks"),
        ("N", "'schema':{'v':{'path':'G//T'}}", "is not a path"),
        ("N", "'schema':{'v':{'path':'G[0]'}}", "is not a path"),
        ("N", "'schema':{'v':{'path':'count(../N)'}}", "leads into other rows"),
        ("T", "'schema':{'v':{'path':'../../Z'}}", "'../../Z' comes after rows that need it"),
        ("N", "'split':'G'", "'split' needs"),
        ("N", "'map':'{m: M}','to':{'format':'csv'}", "BAD_ROW: row 1: 'm' is repeated, or has attributes"),
    ])
    func `what would give a wrong value is refused`(element: String, more: String, message: String) async throws {
        let result = try await Self.rows(Self.statement, "'format':'xml','element':'\(element)'", "," + more)

        #expect(result.contains(message), "\(result)")
    }

    @Test(arguments: [
        ("'map':'{id: I, name: B.N}'", true), ("'schema':{'id':{'path':'I'},'name':{'path':'B/N'}}", true),
        ("'map':'{id: row.I, name: `B`.N}'", true), ("'map':'B'", false), ("'map':'row'", false),
    ])
    func `only what is read counts towards the limit`(more: String, fits: Bool) async throws {
        let text = "<row><B><D><E>\(String(repeating: "x", count: 1_300_000))</E></D><N>a</N></B><I>7</I></row>"

        let result = try await Self.rows(text, "'format':'xml'", "," + more)

        #expect(fits ? result == "[{'id':'7','name':'a'}]" : result.hasPrefix("TOO_LARGE"), "\(result.prefix(200))")
    }

    @Test(arguments: ["xml", "jsonl"])
    func `rejected items can be corrected and read by the same step`(format: String) async throws {
        let xml = "<a><row><id>1</id><line><n>2</n></line><line><n>x</n></line></row></a>"
        try await Workbench.with { bench async throws in
            try bench.write("in", format == "xml" ? xml : #"{"id":"1","line":[{"n":2},{"n":"x"}]}"#)
            let with = """
                {"from":{"file":"in","format":"\(format)"},"split":"line","onError":"skip","rejects":"bad",
                "schema":{"order":{"path":"../id"},"count":{"path":"n","type":"integer"}}}
                """
            #expect(
                try await bench.run("transform", with).objectValue?["rows"]?.compact == #"[{"order":"1","count":2}]"#
            )

            try bench.write("in", (bench.text("bad") ?? "").replacing(">x<", with: ">3<").replacing("\"x\"", with: "3"))

            #expect(
                try await bench.run("transform", with).objectValue?["rows"]?.compact == #"[{"order":"1","count":3}]"#
            )
        }
    }

    @Test(arguments: [1, 3, 1_000])
    func `a list inside objects streams`(pieces: Int) throws {
        var format = RowFormat(.json)
        format.items = "r.data"
        func rows(_ text: String) throws -> String {
            JSONValue.array(try RowSource.all(text, format, pieces: pieces)).compact
        }

        let text = #" {"a":{"data":["]}\""]}, "r" : {"n":1,"d\u0061ta":[{"b":"],"},[2]] ,"z":{}},"y":null} "#
        #expect(try rows(text) == #"[{"b":"],"},[2]]"#)
        #expect(try rows(#"{"r":{"data":[]}}"#) == "[]")
        for wrong in [#"{"r":{"data":[1]}"#, #"{"r":{"data":null}}"#, #"{"error":"no"}"#, "[1]", "{}", text + "1"] {
            #expect(#expect(throws: JobFailure.self) { try rows(wrong) }?.code == "BAD_CONTENT", "\(wrong)")
        }
    }

    @Test(arguments: [
        ("'items':'data'", ",'schema':{'n':{'path':'a/n'},'c':{'path':'../c'}}", "[{'n':'1','c':'EUR'}]"),
        ("'items':'data'", ",'schema':{'n':{'path':'a/n'},'z':{'path':'../z'}}", "'../z' comes after rows"),
        ("'items':'.'", ",'split':'data','schema':{'a':{'type':'any'},'z':{'path':'../z'}}", "[{'a':{'n':1},'z':'2'}]"),
        ("'trim':false", "", "Set 'items'"),
    ])
    func `paths reach the members around a JSON list`(from: String, more: String, expected: String) async throws {
        let result = try await Self.rows(#"{"c":"EUR","data":[{"a":{"n":1}}],"z":2}"#, "'format':'json'," + from, more)

        #expect(result.contains(expected), "\(result)")
    }

    @Test(arguments: [
        (
            "'namespace':'urn:d','namespaces':{'c':'urn:c'},'root':'D/B','head':{'@v':1,'B':{'c:H':'h'}}",
            "<D xmlns='urn:d' xmlns:c='urn:c' v='1'>\n<B><c:H>h</c:H>\n<row><c:A c:u='m'>1</c:A></row>\n</B>\n</D>\n"
        ),
        (
            "'namespaces':{'c':'urn:c'},'root':'','element':'c:I'",
            "?>\n<c:I xmlns:c='urn:c'><c:A c:u='m'>1</c:A></c:I>\n"
        ),
        ("'namespace':'urn:d'", "The prefix of 'c:A' has no namespace. Add it to 'namespaces'"),
    ])
    func `XML is written with namespaces`(to: String, end: String) async throws {
        let result = try await Self.rows(
            #"{"c:A":1,"c:A@c:u":"m"}"#,
            "'format':'jsonl'",
            ",'to':{'format':'xml',\(to)}"
        )

        #expect(result.hasSuffix(end), "\(result)")
    }

    @Test func `the names that expressions read are found`() throws {
        let source = #"a.b[c > 1].d + `e f` . g /* h.i */ + "j.k\".l" + [1..m]"#
        let with = try JobArguments(JSONValue(members: ["map": .string(source)]), path: "with")

        #expect(RowUsage(with).references == [["a", "b"], ["c"], ["1"], ["e f", "g"], ["1"], ["m"]])
    }
}
