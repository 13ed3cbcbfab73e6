using System.Text.RegularExpressions;

namespace WebEtcd.SystemTests.Documents;

/// <summary>The commands of one code block of a document.</summary>
internal sealed partial record DocumentCommands(string Page, string Text)
{
    private const string UsualPort = "2379";

    /// <summary>Whether the first command starts a server.</summary>
    public bool StartsServer => Server().IsMatch(Text);

    /// <summary>Whether the first command prints until it is stopped.</summary>
    public bool IsStream => Stream().IsMatch(Text);

    public static IEnumerable<DocumentCommands> AllOf(string root, string page) =>
        Block().Matches(File.ReadAllText(Path.Combine(root, page))).Select(match => new DocumentCommands(page, match.Groups[1].Value));

    /// <summary>
    /// The commands as a script. Servers run in the background, and the script waits at the end of the block until they are healthy, since members of a cluster need
    /// each other. Streams end after some seconds. All other commands must succeed.
    /// </summary>
    public string ToScript()
    {
        List<string> script = [];
        List<string> ports = [];
        foreach (string command in Continuation().Replace(Text, " ").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            script.Add($"echo '$ {command.Replace("'", "'\\''", StringComparison.Ordinal)}'");
            if (Server().IsMatch(command))
            {
                script.Add($"{{ {command}\n}} &");
                Match given = ClientPort().Match(command);
                ports.Add(given.Success ? $"{given.Groups["port"]} {given.Groups["scheme"]}" : UsualPort);
            }
            else if (Stream().IsMatch(command))
            {
                script.Add($"timeout --signal=INT 5 {command}\n[ $? -eq 124 ] || exit 1");
            }
            else
            {
                script.Add($"{command}\n[ $? -eq 0 ] || exit 1");
            }
        }

        script.AddRange(ports.Select(port => $"healthy {port}"));
        return string.Join('\n', script);
    }

    [GeneratedRegex("^```sh\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex(@"\\\n\s*")]
    private static partial Regex Continuation();

    [GeneratedRegex(@"^(webetcd( +#| +--(?!version|help)| *$| playground)|dotnet run )")]
    private static partial Regex Server();

    [GeneratedRegex(@"^(curl -N|etcdctl watch |webetcd changes .* -f\b)")]
    private static partial Regex Stream();

    [GeneratedRegex(@"--listen-client-urls (?<scheme>https?)://[^ :]+:(?<port>\d+)")]
    private static partial Regex ClientPort();
}
