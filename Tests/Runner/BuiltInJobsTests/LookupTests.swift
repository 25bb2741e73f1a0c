import JSON
import JobKit
import Testing

/// Lookups and `flatMap` in `transform`.
@Suite struct LookupTests {
    /// Apostrophes stand for quotes. The result is the rows and the number without a match, or the failure.
    private static func join(_ rows: String, _ lookup: String, _ more: String = "") async throws -> String {
        var result = ""
        try await Workbench.with { bench async throws in
            try bench.write(
                "a.csv",
                "ID,name,n\n1,one,5\n2,two,6\n2,again,7\n,nameless,8\n10000000,many,9\n0.5,half,x\n"
            )
            let with = "{'from':{'rows':\(rows)},'lookup':{'a':{'from':{'file':'a.csv'},\(lookup)}}\(more)}"
            do {
                let output = try await bench.run("transform", with.replacing("'", with: "\"")).objectValue
                result = "\(output?["rows"]?.compact ?? "") \(output?["unmatched"]?.compact ?? "")"
            } catch let failure as JobFailure {
                result = failure.description
            }
        }
        return result.replacing("\"", with: "'")
    }

    @Test(arguments: [
        ("'onMissing':'keep','onSeveral':'first'", "['one','two',null,null] 2"),
        ("'onMissing':'drop','onSeveral':'last'", "['one','again'] 2"),
        ("'onMissing':'keep','onSeveral':'list'", "[['one'],['two','again'],[],[]] 2"),
        ("'onMissing':'drop'", "BAD_ROW: row 2: 'a' has several rows for the key '2'."),
        ("'onSeveral':'first'", "BAD_ROW: row 3: 'a' has no row for the key '3'."),
    ])
    func `no match and several are handled as the step says`(options: String, expected: String) async throws {
        let rows = "[{'id':1},{'id':'2'},{'id':3},{'id':null}]"

        let result = try await Self.join(rows, "'key':['id'],\(options)", ",'map':'a.name'")

        #expect(result.hasPrefix(expected), "\(result)")
    }

    @Test(arguments: [
        ("[{'id':1,'n':0}]", "'key':['id']", "", "[{'id':1,'n':0,'name':'one','a_n':'5'}] 0"),
        ("[{'id':1.00},{'id':1e7},{'id':50e-2}]", "'key':['id']", ",'map':'a.name'", "['one','many','half'] 0"),
        ("[{'x':1}]", "'key':['id','n'],'match':'[x + 1, 7]'", ",'map':'a.name'", "['again'] 0"),
        ("[{'id':1},{'id':3}]", "'key':['id']", ",'where':'id = 1','map':'a.name'", "['one'] 0"),
        ("[{'id':1},{'id':0.5}]", "'key':['id']", #",'where':'a.n = \'x\'','map':'id'"#, "[0.5] 0"),
        ("[{'id':2},{'id':1}]", "'key':['id'],'onSeveral':'list'", ",'flatMap':'a.n'", "['6','7','5'] 0"),
        ("[{'id':1}]", "'key':['id']", ",'flatMap':'a'", "BAD_ROW: row 1: 'flatMap' must give a list"),
        ("[{'id':1}]", "'key':['id']", ",'map':'a.nmae'", "INVALID: The lookup 'a' has no field 'nmae'"),
        ("[{'id':1}]", "'key':['di']", "", "INVALID: lookup 'a': There is no field 'di'"),
        ("[{'di':1}]", "'key':['id'],'onMissing':'drop'", "", "BAD_ROW: row 1: There is no field 'id' to look up"),
        ("[]", "'key':['id'],'schema':{'n':{'type':'number'}}", ",'onError':'skip'", "BAD_ROW: lookup 'a': row 6: 'n'"),
    ])
    func `rows are joined by key`(rows: String, lookup: String, more: String, expected: String) async throws {
        let result = try await Self.join(rows, lookup, more)

        #expect(result.hasPrefix(expected), "\(result)")
    }

    @Test func `a lookup may be larger than its cache`() async throws {
        try await Workbench.with { bench async throws in
            let filling = String(repeating: "x", count: 100_000)
            try bench.write("a.csv", "id,text,n\n" + (1...100).map { "\($0),\(filling),\($0 * 2)\n" }.joined())
            let with = """
                {"from":{"rows":[{"id":1},{"id":100},{"id":37}]},"map":"a.n",
                "lookup":{"a":{"from":{"file":"a.csv","delimiter":",","encoding":"UTF-8"},"key":["id"]}}}
                """

            #expect(try await bench.run("transform", with).objectValue?["rows"]?.compact == #"["2","200","74"]"#)
        }
    }
}
