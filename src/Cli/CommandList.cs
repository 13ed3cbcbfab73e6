namespace WebEtcd.Cli;

/// <summary>The list of commands, for <c>webetcd help</c> and for a first word that is no command.</summary>
internal static class CommandList
{
    private const int BadArguments = 2;

    private static readonly (string Name, string Summary)[] Commands =
    [
        ("diff", "Show how a folder of keys differs from a directory."),
        ("apply", "Make a folder of keys equal to a directory."),
        ("rollback", "Restore a folder of keys to an earlier revision or time."),
        ("changes", "List or follow who changed which keys."),
        ("doctor", "Find the problems of a cluster, and say how to solve them."),
        ("health", "Check whether a member is healthy."),
        ("snapshot", "Restore, inspect, list or download backups."),
        ("tls", "Create and manage the secret file and client certificates."),
        ("notify-test", "Send a test notification."),
        ("take-over", "Let a standby cluster take over from its source."),
        ("console", "Open the dashboard for an etcd cluster or a backup."),
        ("playground", "Start a cluster on this machine for experiments."),
        ("help", "Show this list, or the flags of a command."),
    ];

    public static IEnumerable<string> Names => Commands.Select(command => command.Name);

    public static string Table => "Commands:\n" + string.Join('\n', Commands.Select(command => $"  {command.Name,-13}{command.Summary}"));

    private static string Text => $"""
        Usage: webetcd COMMAND [arguments]

        {Table}

        Without a command, webetcd starts a member; 'webetcd --help' lists its flags. To read and write single keys, use etcdctl.
        """;

    public static async Task<int> PrintAsync(TextWriter output)
    {
        await output.WriteLineAsync(Text);
        return 0;
    }

    public static async Task<int> RefuseAsync(string word, TextWriter errors)
    {
        string advice = word switch
        {
            "get" or "put" or "del" or "watch" => $" Use 'etcdctl {word}', which works with WebEtcd.",
            "version" => " Did you mean 'webetcd --version'?",
            _ => FlagSpelling.FindNearest(word, Names) is { } nearest ? $" Did you mean 'webetcd {nearest}'?" : "",
        };
        await errors.WriteLineAsync($"webetcd: '{AnswerText.Escape(word)}' is not a command.{advice}\n\n{Text}");
        return BadArguments;
    }
}
