using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.ForeignClients;

/// <summary>An etcd client in another language, with the script that uses it.</summary>
/// <param name="Name">The name in the messages of skipped tests.</param>
/// <param name="Script">The file of the script.</param>
/// <param name="Probe">Arguments with which the interpreter succeeds if the client is installed.</param>
internal sealed record ForeignClient(string Name, string Script, string Program, IReadOnlyList<string> Probe)
{
    private const string SystemPython = "/usr/bin/python3";

    /// <summary>Python's clients come from Debian's packages, so they need Debian's Python. Node finds its package by NODE_PATH.</summary>
    public static IReadOnlyList<ForeignClient> All { get; } =
    [
        new("python3-etcd3", "etcd3_python.py", SystemPython, ["-W", "ignore", "-c", "import etcd3"]),
        new("python3-etcd3gw", "etcd3gw_python.py", SystemPython, ["-W", "ignore", "-c", "import etcd3gw"]) { SpeaksJson = true },
        new("patroni", "patroni_dcs.py", SystemPython, ["-W", "ignore", "-c", "import patroni.dcs.etcd3"]) { SpeaksJson = true },
        new("etcd3 of npm", "etcd3_node.js", "node", ["-e", "require('etcd3')"]),
    ];

    /// <summary>Whether the client uses JSON. While etcd demands certificates, it rejects JSON requests with a client certificate that has a common name.</summary>
    public bool SpeaksJson { get; init; }

    /// <summary>Skips the test if the client is not installed.</summary>
    public async Task RequireAsync()
    {
        string lack;
        try
        {
            CommandRun probe = await CommandRun.OfAsync(Program, Probe);
            lack = probe.ExitCode == 0 ? "" : probe.Errors;
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            lack = error.Message;
        }
        if (lack.Length > 0)
        {
            Assert.Skip($"{Name} is missing: {lack}");
        }
    }

    /// <summary>Runs the script against a server and returns its output.</summary>
    /// <param name="identity">Empty, or a user, its password, and the files of an authority, a certificate and its key.</param>
    public async Task<string> RunAsync(ServerNode node, params string[] identity)
    {
        string script = Path.Combine(AppContext.BaseDirectory, "ForeignClients", "Scripts", Script);
        string[] options = Program == SystemPython ? ["-B", "-W", "ignore"] : [];
        CommandRun run = await CommandRun.OfAsync(Program, [.. options, script, node.Ports.Client.ToString(), .. identity]);
        Assert.True(run.ExitCode == 0, $"{Name} ended with code {run.ExitCode} against {node.Program.Name}:\n{run.Output}\n{run.Errors}");
        return run.Output;
    }
}
