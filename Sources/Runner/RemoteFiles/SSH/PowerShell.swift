import Basics

/// For servers on Windows, whose `cmd.exe` has other quotes and code pages. Every value travels as Base64.
struct PowerShell: RemoteShell {
    static let programs = ["powershell", "pwsh"]

    private static let opening = """
        $ErrorActionPreference = 'Stop'; $ProgressPreference = 'SilentlyContinue'
        $utf8 = New-Object Text.UTF8Encoding $false
        try { [Console]::OutputEncoding = $utf8 } catch {}
        function Decode($text) { $utf8.GetString([Convert]::FromBase64String($text)) }
        """

    /// A script has a process of its own, like any program, and finds its text and arguments in a variable.
    private static let scriptRunner = """
        \(opening)
        try { [Console]::InputEncoding = $utf8 } catch {}
        $script, $words = @($env:THALWEG_SCRIPT.Split(',') | ForEach-Object { Decode $_ }); $env:THALWEG_SCRIPT = $null
        $words = @($words | Where-Object { $null -ne $_ })
        try { & ([ScriptBlock]::Create($script)) @words } catch { [Console]::Error.WriteLine($_.ToString()); exit 1 }
        exit $LASTEXITCODE
        """

    private static let supervision = """
        $start.UseShellExecute = $false; $start.RedirectStandardInput = $true
        try { [Console]::InputEncoding = $utf8 } catch {}
        $start.FileName = @(Get-Command -CommandType Application ([WildcardPattern]::Escape($file)))[0].Path
        if ($start.FileName -match '[.](bat|cmd)$' -and $isUnsafeForCmd) {
            throw 'A batch file would run parts of its arguments. Pass them in env'
        }
        [Console]::Out.Write("\(RemoteProgram.begunMark.dropLast())`n"); [Console]::Out.Flush()
        $process = [Diagnostics.Process]::Start($start)
        $feeding = $process.StandardInput.BaseStream.WriteAsync($bytes, 0, $bytes.Length)
        $stop = $reader.ReadLineAsync()
        while (-not $process.WaitForExit(50)) {
            if ($feeding.IsCompleted) { $feeding = $null; try { $process.StandardInput.Close() } catch {} }
            if (-not $stop.IsCompleted) { continue }
            try { $process.Kill($true) } catch { taskkill /T /F /PID $process.Id | Out-Null }
        }
        [Environment]::Exit($process.ExitCode)
        """

    let program: String

    var commandLine: String {
        let start = """
            \(Self.opening)
            $reader = New-Object IO.StreamReader ([Console]::OpenStandardInput())
            [Console]::Out.Write("\(RemoteProgram.readyMark.dropLast())`n"); [Console]::Out.Flush()
            try { Invoke-Expression (Decode $reader.ReadLine()) } catch { [Console]::Error.WriteLine($_.ToString()) }
            [Environment]::Exit(127)
            """
        let units = start.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        return "\(program) -NoProfile -NonInteractive -InputFormat None -EncodedCommand \(Base64.encode(units))"
    }

    func text(of remote: RemoteProgram) -> [UInt8] {
        func encoded(_ text: String) -> String { Base64.encode(Array(text.utf8)) }
        func value(_ text: String) -> String { "(Decode '\(encoded(text))')" }
        var (words, variables) = (remote.words, remote.variables)
        if let script = remote.script {
            words = [program, "-NoProfile", "-NonInteractive", "-InputFormat", "None", "-Command"]
            words.append(Self.scriptRunner.replacing("\n", with: "; "))
            variables.append(("THALWEG_SCRIPT", ([script.text] + script.arguments).map(encoded).joined(separator: ",")))
        }
        let isUnsafeForCmd = words.dropFirst().joined().utf8.contains(where: "\"%!^&|<>()\r\n".utf8.contains)
        var lines = ["& {", "$start = New-Object Diagnostics.ProcessStartInfo", "$file = \(value(words[0]))"]
        lines.append("$start.Arguments = \(value(words.dropFirst().map(Self.quoted).joined(separator: " ")))")
        lines.append("$isUnsafeForCmd = $\(isUnsafeForCmd)")
        lines.append("$bytes = [Convert]::FromBase64String('\(Base64.encode(remote.input))')")
        lines += variables.map { "$start.EnvironmentVariables[\(value($0.name))] = \(value($0.value))" }
        if let directory = remote.directory {
            lines.append("Set-Location -LiteralPath \(value(directory)); $start.WorkingDirectory = $PWD.ProviderPath")
        }
        return Array((encoded((lines + [Self.supervision, "}"]).joined(separator: "\n")) + "\n").utf8)
    }

    /// As programs on Windows split their command line: backslashes count double only before a quote.
    private static func quoted(_ word: String) -> String {
        let scalars = word.unicodeScalars
        guard word.isEmpty || scalars.contains(where: { $0.properties.isWhitespace || $0 == "\"" }) else { return word }
        var (text, backslashes) = ("\"", 0)
        for scalar in scalars {
            if scalar == "\"" { text += String(repeating: "\\", count: backslashes + 1) }
            backslashes = scalar == "\\" ? backslashes + 1 : 0
            text.unicodeScalars.append(scalar)
        }
        return text + String(repeating: "\\", count: backslashes) + "\""
    }
}
