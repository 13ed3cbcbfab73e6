using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>Commands of a document, and their documented output, in which an ellipsis stands for any text.</summary>
internal sealed partial record DocumentExample(string Commands, string Output)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>Each block of commands with the block that follows it.</summary>
    public static IReadOnlyList<DocumentExample> AllOf(string document) =>
        [.. Blocks().Matches(document).Select(match => new DocumentExample(match.Groups["commands"].Value, match.Groups["output"].Value))];

    /// <summary>
    /// Runs the commands unchanged, and returns their output. A stream is stopped when it has printed as much as the document shows.
    /// </summary>
    /// <param name="node">The node that replaces the usual address.</param>
    /// <param name="other">The node that replaces localhost:2479, for examples with a second cluster.</param>
    public async Task<string> RunAsync(ServerNode node, string directory, ServerNode? other = null)
    {
        await File.WriteAllLinesAsync(Path.Combine(directory, ".curlrc"),
        [
            "silent",
            $"connect-to = \"localhost:2379:127.0.0.1:{node.Ports.Client}\"",
            $"connect-to = \"localhost:2479:127.0.0.1:{(other ?? node).Ports.Client}\"",
        ]);
        ProcessStartInfo start = new("bash", ["-e", "-c", Commands]) { RedirectStandardOutput = true, RedirectStandardError = true, WorkingDirectory = directory };
        start.Environment["CURL_HOME"] = directory;
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        StringBuilder printed = new();
        using CancellationTokenSource patience = new(Deadline);
        try
        {
            char[] buffer = new char[4096];
            while (await process.StandardOutput.ReadAsync(buffer, patience.Token) is > 0 and var count)
            {
                printed.Append(buffer, 0, count);
                if (Commands.Contains("curl -N", StringComparison.Ordinal) && IsShown(printed.ToString()))
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException)
        {
            printed.Append("(and no more in time)");
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
        return printed + await errors;
    }

    /// <summary>Whether the output equals the documented one.</summary>
    public bool IsShown(string printed)
    {
        string pattern = string.Join(".+", Lines(Output).Split('…').Select(Regex.Escape));
        return Regex.IsMatch(Lines(printed), $"^{pattern}$", RegexOptions.Singleline);
    }

    // Most values have no line feed at the end, but documents break the line there.
    private static string Lines(string text) => text.Replace("\n", "", StringComparison.Ordinal);

    [GeneratedRegex("```sh\n(?<commands>.*?)```\n\n```(json|text)\n(?<output>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Blocks();
}
