import Glibc

/// The scripts of `--generate-completion-script`.
///
/// They hold no command and no option, but ask the program (see ``Completion``). So the three shells share one logic,
/// and a saved script stays right after an upgrade.
enum CompletionScript {
    /// - Parameter shell: Nil stands for the one in `SHELL`.
    static func text(forShell shell: String?, root: CommandPath) throws -> String {
        let ownShell = getenv("SHELL").flatMap { String(cString: $0).split(separator: "/").last }.map(String.init)
        switch shell ?? ownShell {
        case "bash": return bash(root.name)
        case "zsh": return zsh(root.name)
        case "fish": return fish(root.name)
        default:
            let problem = shell.map { "Can't generate completion scripts for '\($0)'." }
            let message = """
                \(problem ?? "Can't autodetect a supported shell.")
                Please use --generate-completion-script=<shell> with one of:
                    zsh bash fish
                """
            throw CommandExit(wrongUsage: message, of: root)
        }
    }

    private static func bash(_ name: String) -> String {
        #"""
        #!/bin/bash

        _\#(name)() {
            local words=() answer=() word line joins=
            # Bash splits words at = and :, which the program does not.
            for word in "${COMP_WORDS[@]:1:COMP_CWORD}"; do
                if [[ ${#words[@]} -gt 0 && ( $joins || $word == [=:] ) ]]; then
                    words[${#words[@]}-1]+=$word
                else
                    words+=("$word")
                fi
                if [[ $word == [=:] ]]; then joins=yes; else joins=; fi
            done
            while IFS= read -r line; do
                answer+=("$line")
            done < <("${1/#\~\//$HOME/}" \#(Completion.flag) "${words[@]}" 2>/dev/null)

            COMPREPLY=()
            case ${answer[0]-} in
            words)
                for line in "${answer[@]:1}"; do
                    word=${line%%$'\t'*}
                    if [[ $word == "$2"* ]]; then COMPREPLY+=("$word"); fi
                done
                ;;
            directories)
                compopt -o dirnames 2>/dev/null
                ;;
            files)
                if [[ ${#answer[@]} -eq 1 ]]; then
                    compopt -o default 2>/dev/null
                    return 0
                fi
                compopt -o filenames -o plusdirs 2>/dev/null
                for word in "${answer[@]:1}"; do
                    while IFS= read -r line; do COMPREPLY+=("$line"); done < <(compgen -f -X "!*.$word" -- "$2")
                done
                ;;
            esac
        }

        complete -F _\#(name) \#(name)
        """#
    }

    private static func zsh(_ name: String) -> String {
        #"""
        #compdef \#(name)

        _\#(name)() {
            local program=${(Q)words[1]}
            local -a answer entries
            answer=("${(@f)$("${program/#\~\//$HOME/}" \#(Completion.flag) "${(@Q)words[2,CURRENT]}" 2>/dev/null)}")
            entries=("${(@)answer[2,-1]}")
            [[ $PREFIX == -*=* ]] && compset -P 1 '*='
            case $answer[1] in
            words)
                entries=("${(@)${(@)${(@)entries//:/\\:}%$'\t'}/$'\t'/:}")
                _describe argument entries
                ;;
            directories) _files -/ ;;
            files) if (( $#entries )); then _files -g "*.(${(j:|:)entries})"; else _files; fi ;;
            *) return 1 ;;
            esac
        }

        # The file is either loaded from fpath as the function itself, or sourced.
        if [[ $funcstack[1] == _\#(name) ]]; then
            _\#(name) "$@"
        else
            compdef _\#(name) \#(name)
        fi
        """#
    }

    private static func fish(_ name: String) -> String {
        #"""
        function __\#(name)_complete
            set -l words (commandline -opc)
            set -l current (commandline -ct)
            set -l program (string replace -r '^~/' "$HOME/" -- $words[1])
            type -q -- $program; or return
            set -e words[1]
            set -l answer ($program \#(Completion.flag) $words "$current" 2>/dev/null)
            set -l kind $answer[1]
            set -e answer[1]
            # After --name=, fish expects whole words.
            set -l option (string match -r -- '^-[^=]*=' "$current")
            set -l value (string replace -r -- '^-[^=]*=' '' "$current")
            switch "$kind"
                case directories
                    set answer (__fish_complete_directories "$value" '')
                case files
                    set -l pattern '.*'
                    set -q answer[1]; and set pattern '.*(?:/|\.(?:'(string join '|' -- $answer)'))$'
                    # Fish offers files for a command that it does not know.
                    set answer (complete -C "__\#(name)_unknown $value" | string match -r -- $pattern)
            end
            for line in $answer
                printf '%s%s\n' "$option" $line
            end
        end

        complete -c \#(name) -f -a '(__\#(name)_complete)'
        """#
    }
}
