/// The functions of unixODBC, without their prefix `SQL`. Those that take texts are the ones for UTF-16.
struct ODBCLibrary {
    typealias Handle = UnsafeMutableRawPointer
    typealias Buffer = UnsafeMutableRawPointer?
    typealias Text = UnsafePointer<UInt16>?
    typealias Out<Value> = UnsafeMutablePointer<Value>?
    typealias Name = UnsafePointer<CChar>

    /// The length of a text that ends in NUL.
    static let terminated: Int16 = -3
    static let noData: Int16 = 100

    let allocHandle: @convention(c) (Int16, Handle?, UnsafeMutablePointer<Handle?>) -> Int16
    let freeHandle: @convention(c) (Int16, Handle) -> Int16
    let setEnvAttr, setConnectAttr: @convention(c) (Handle, Int32, Int, Int32) -> Int16
    let driverConnect: @convention(c) (Handle, Buffer, Text, Int16, Buffer, Int16, Buffer, UInt16) -> Int16
    let getInfo: @convention(c) (Handle, UInt16, Buffer, Int16, Buffer) -> Int16
    let getDiagRec: @convention(c) (Int16, Handle, Int16, Buffer, Out<Int32>, Buffer, Int16, Buffer) -> Int16
    let endTran: @convention(c) (Int16, Handle, Int16) -> Int16
    let bindParameter: @convention(c) (Handle, UInt16, Int16, Int16, Int16, Int, Int16, Buffer, Int, Out<Int>) -> Int16
    let execDirect: @convention(c) (Handle, Text, Int32) -> Int16
    let rowCount: @convention(c) (Handle, Out<Int>) -> Int16
    let numResultCols: @convention(c) (Handle, Out<Int16>) -> Int16
    let describeCol: @convention(c) (Handle, UInt16, Buffer, Int16, Buffer, Out<Int16>, Buffer, Buffer, Buffer) -> Int16
    let colAttribute: @convention(c) (Handle, UInt16, UInt16, Buffer, Int16, Buffer, Buffer) -> Int16
    let getData: @convention(c) (Handle, UInt16, Int16, Buffer, Int, Out<Int>) -> Int16
    let disconnect, fetch, moreResults, cancel: @convention(c) (Handle) -> Int16
    let columns: @convention(c) (Handle, Text, Int16, Text, Int16, Text, Int16, Text, Int16) -> Int16
    let primaryKeys: @convention(c) (Handle, Text, Int16, Text, Int16, Text, Int16) -> Int16
    let statistics: @convention(c) (Handle, Text, Int16, Text, Int16, Text, Int16, UInt16, UInt16) -> Int16
    let foreignKeys:
        @convention(c) (Handle, Text, Int16, Text, Int16, Text, Int16, Text, Int16, Text, Int16, Text, Int16) -> Int16
    private let getProfileString: @convention(c) (Name, Name, Name, Buffer, Int32, Name) -> Int32

    init() throws {
        let library = try DynamicLibrary("libodbc.so.2", package: "libodbc2")
        let installer = try DynamicLibrary("libodbcinst.so.2", package: "libodbcinst2")
        allocHandle = try library.function("SQLAllocHandle")
        freeHandle = try library.function("SQLFreeHandle")
        setEnvAttr = try library.function("SQLSetEnvAttr")
        setConnectAttr = try library.function("SQLSetConnectAttrW")
        driverConnect = try library.function("SQLDriverConnectW")
        getInfo = try library.function("SQLGetInfoW")
        getDiagRec = try library.function("SQLGetDiagRecW")
        endTran = try library.function("SQLEndTran")
        bindParameter = try library.function("SQLBindParameter")
        execDirect = try library.function("SQLExecDirectW")
        rowCount = try library.function("SQLRowCount")
        numResultCols = try library.function("SQLNumResultCols")
        describeCol = try library.function("SQLDescribeColW")
        colAttribute = try library.function("SQLColAttributeW")
        getData = try library.function("SQLGetData")
        disconnect = try library.function("SQLDisconnect")
        fetch = try library.function("SQLFetch")
        moreResults = try library.function("SQLMoreResults")
        cancel = try library.function("SQLCancel")
        columns = try library.function("SQLColumnsW")
        primaryKeys = try library.function("SQLPrimaryKeysW")
        statistics = try library.function("SQLStatisticsW")
        foreignKeys = try library.function("SQLForeignKeysW")
        getProfileString = try installer.function("SQLGetPrivateProfileString")
    }

    static func wide(_ text: String) -> [UInt16] { Array(text.utf16) + [0] }

    /// The text that `fill` writes into a buffer with room for 1,024 characters.
    static func text(_ fill: (Buffer) -> Int16) -> String {
        var buffer = [UInt16](repeating: 0, count: 1_024)
        _ = buffer.withUnsafeMutableBytes { fill($0.baseAddress) }
        return String(decoding: buffer.prefix { $0 != 0 }, as: UTF16.self)
    }

    /// An entry of a configuration file; nil if it is missing or empty.
    func entry(_ key: String, of section: String, in file: String) -> String? {
        var buffer = [UInt8](repeating: 0, count: 1_024)
        _ = buffer.withUnsafeMutableBytes { getProfileString(section, key, "", $0.baseAddress, 1_024, file) }
        return buffer[0] == 0 ? nil : String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self)
    }

    /// The first diagnostic record of the last call on a handle.
    func diagnosis(_ kind: Int16, _ handle: Handle) -> (state: String, code: Int32, message: String) {
        var (code, message): (Int32, String) = (0, "")
        let state = Self.text { state in
            message = Self.text { getDiagRec(kind, handle, 1, state, &code, $0, 1_024, nil) }
            return 0
        }
        // Each layer puts its name in front.
        var rest = message[...]
        while rest.first == "[", let end = rest.firstIndex(of: "]") { rest = rest[end...].dropFirst() }
        return (state, code, rest.isEmpty ? "The ODBC driver has failed without a message" : String(rest))
    }

    /// By an ODBC data type.
    static func kind(of type: Int16) -> ColumnDescription.Kind {
        switch type {
        case -7: .boolean
        case -6, -5, 4, 5: .integer
        case 2, 3: .decimal
        case 6, 7, 8: .float
        case 1, 12, -1, -8, -9, -10: .text
        case -2, -3, -4: .blob
        case 9, 91: .date
        // The negative ones are SQL Server's time and datetimeoffset.
        case 10, 92, -154: .time
        case 11, 93: .timestamp
        case -155: .zonedTimestamp
        default: .other
        }
    }
}
