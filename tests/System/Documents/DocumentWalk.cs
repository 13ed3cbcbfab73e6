using System.Text.RegularExpressions;

namespace WebEtcd.SystemTests.Documents;

/// <summary>
/// Turns a page into a script that does what its reader does: it runs all blocks in order, and compares what they print with the block
/// that follows them. There, an ellipsis stands for any text.
/// </summary>
internal static partial class DocumentWalk
{
    /// <summary>The comment behind a command that is meant to fail. The page shows its errors instead of its output.</summary>
    private const string FailureMark = "# fails";

    private const string HealthyPlayground = "healthy 2379; healthy 22379; healthy 32379";

    /// <summary>The server reads descriptor 7 as its keyboard. Line ends are not compared, since most values have none.</summary>
    private const string Functions = """
        mkfifo keyboard && exec 7<>keyboard
        running=()
        last_block=
        trap '[ $? -eq 0 ] || tail -n 20 printed errors server.log' EXIT
        shows() { tr -d '\n' < printed | grep --quiet --line-regexp --perl-regexp -- "$1"; }
        eventually() {
          for _ in $(seq 1200); do "$@" && return 0; sleep 0.1; done
          return 1
        }
        stop_all() {
          [ ${#running[@]} -eq 0 ] || { kill "${running[@]}" 2>/dev/null; wait "${running[@]}"; }
          running=()
        }
        has_answered() { tail -c +$(($1 + 1)) server.log > printed; [ -s printed ]; }
        type_in() {
          local known=$(wc -c < server.log)
          echo "$1" >&7
          eventually has_answered "$known" || exit 1
        }
        despite_elections() {
          for _ in $(seq 60); do
            eval "$last_block" > printed 2> errors && { [ $# -eq 0 ] || shows "$1"; } && return 0
            grep --quiet --extended-regexp 'leader|timed out|deadline exceeded' printed errors || return 1
            sleep 1
          done
          return 1
        }
        answers() { type_in "$1"; shows "$2" || { [[ $last_block != *move-leader* ]] || despite_elections; false; }; }

        """;

    /// <param name="skippedStart">The beginning of a block that is left out.</param>
    public static string ScriptOf(string root, string page, string skippedStart) => Functions + string.Join(
        '\n',
        Step().Matches(File.ReadAllText(Path.Combine(root, page)))
            .Where(step => !step.Groups["commands"].Value.StartsWith(skippedStart, StringComparison.Ordinal))
            .Select(step => ScriptOf(step, page)));

    private static string ScriptOf(Match step, string page)
    {
        var block = new DocumentCommands(page, step.Groups["commands"].Value);
        string? shown = step.Groups["output"].Success ? PatternOf(step.Groups["output"].Value) : null;
        string script = step.Groups["kind"].Value == "playground" ? TypeIn(block, shown) : Run(block, shown, IsAfterPlayground(step));
        return $"echo {Quote(block.Text)}\n{script}";
    }

    /// <summary>
    /// The members need a moment to notice a change, so a command with a shown answer is repeated until it has that answer.
    /// A handover of leadership just before it is repeated too, since a busy machine may have caused an election since.
    /// </summary>
    private static string TypeIn(DocumentCommands block, string? shown) => string.Join(
        '\n',
        block.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => shown is null ? $"type_in {Quote(line)}{WaitAfter(line)}" : $"eventually answers {Quote(line)} {shown} || exit 1"));

    /// <summary>Waits where the page tells its reader to wait: until all nodes serve again.</summary>
    private static string WaitAfter(string line) => line.Split(' ')[0] is "restart" or "heal" ? $"\n{HealthyPlayground}" : "";

    private static string Run(DocumentCommands block, string? shown, bool mayMeetElection)
    {
        string command = block.Text.TrimEnd();
        if (block.StartsServer)
        {
            return $"stop_all\n{{ exec {command}\n}} <&7 > server.log 2>&1 &\nrunning+=($!)\n"
                + (command.Contains("playground", StringComparison.Ordinal) ? HealthyPlayground : "healthy 2379");
        }

        if (block.IsStream)
        {
            // The stream goes on while later blocks run, so it gets a file of its own.
            return $"rm -f printed; touch printed\n{{ exec {command}\n}} >> printed 2> errors &\nrunning+=($!)\n"
                + $"eventually shows {shown} || exit 1\nrm printed errors";
        }

        bool fails = command.Contains(FailureMark, StringComparison.Ordinal);
        if (mayMeetElection && !fails)
        {
            return $"last_block={Quote($"{{ {command.Replace("\n", " &&\n", StringComparison.Ordinal)}\n}}")}\ndespite_elections {shown} || exit 1";
        }

        string run = fails
            ? $"( unset ETCDCTL_COMMAND_TIMEOUT\n{command}\n) 2> printed && exit 1"
            : $"set -e\n{{ {command}\n}} > printed 2> errors\nset +e";
        return shown is null ? run : $"{run}\nshows {shown} || exit 1";
    }

    private static bool IsAfterPlayground(Match step) => step.Result("$`").Contains("\nwebetcd playground\n", StringComparison.Ordinal);

    private static string PatternOf(string output) =>
        Quote(string.Join(".*", output.Replace("\n", "", StringComparison.Ordinal).Split('…').Select(Regex.Escape)));

    private static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    [GeneratedRegex("(?sm)^```(?<kind>sh|playground)\n(?<commands>.*?)^```\n(\n```(text|json)\n(?<output>.*?)^```)?")]
    private static partial Regex Step();
}
