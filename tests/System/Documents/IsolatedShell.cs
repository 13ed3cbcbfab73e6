using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Runs a script in its own network and process namespaces, where all ports are free and all processes end with the script.</summary>
internal static class IsolatedShell
{
    private const string Functions = """
        set -u
        healthy() {
          for _ in $(seq 1600); do
            curl --silent --fail --output /dev/null "${2:-http}://localhost:$1/health" && return 0
            sleep 0.25
          done
          echo "nothing is healthy on port $1"
          exit 1
        }

        """;

    // No public authority signs for loopback, but each .NET process with TLS would load them all.
    private const string OnlyLoopback = """
        ip link set lo up || exit 1
        export SSL_CERT_FILE=/dev/null SSL_CERT_DIR=/nonexistent

        """;

    private static readonly string[] s_isolation = ["--map-root-user", "--pid", "--fork", "--kill-child"];

    /// <summary>Runs the script, and fails the test with its output if the script fails. It can use the commands webetcd and etcdctl, and the folder of the sources as CHECKOUT.</summary>
    /// <param name="withNetwork">Whether the script can use the machine's network, as builds need it for packages.</param>
    public static async Task RunAsync(string script, TimeSpan deadline, bool withNetwork = false)
    {
        Assert.SkipUnless(await CanIsolateAsync(), "needs Linux with the commands unshare and ip, and the right to use them");
        string etcdctl = ServerProgram.EtcdTool("etcdctl");
        using TestDirectory directory = new();
        var server = ServerProgram.Target();
        string commands = Directory.CreateDirectory(directory["commands"]).FullName;
        await File.WriteAllTextAsync(Path.Combine(commands, "webetcd"), $"#!/bin/sh\nexec {server.File}{string.Concat(server.FirstArguments.Select(argument => $" '{argument}'"))} \"$@\"\n");
        await File.WriteAllTextAsync(Path.Combine(commands, "etcdctl"), EtcdctlScript(etcdctl));
        string setup = $"chmod +x '{commands}'/*\nexport PATH='{commands}:{Path.GetDirectoryName(etcdctl)}':$PATH:/usr/sbin CHECKOUT='{SolutionFolder.Path}'\ncd '{directory.Root}' || exit 1\n";
        string[] isolation = withNetwork ? s_isolation : [.. s_isolation, "--net"];
        string network = withNetwork ? "" : OnlyLoopback;
        CommandRun run = await CommandRun.OfAsync("unshare", [.. isolation, "bash", "-c", Functions + setup + network + script], deadline: deadline);
        Assert.True(run.ExitCode == 0, $"exit code {run.ExitCode}\n{run.Output}{run.Errors}");
    }

    /// <summary>Passes ETCDCTL_COMMAND_TIMEOUT as a flag, since <c>put</c> and <c>get</c> ignore the variable and give up after 5 seconds.</summary>
    private static string EtcdctlScript(string etcdctl) =>
        $"#!/bin/sh\nlimit=${{ETCDCTL_COMMAND_TIMEOUT:-}}\nunset ETCDCTL_COMMAND_TIMEOUT\nexec '{etcdctl}' ${{limit:+--command-timeout=$limit}} \"$@\"\n";

    private static async Task<bool> CanIsolateAsync()
    {
        try
        {
            return OperatingSystem.IsLinux() && (await CommandRun.OfAsync("unshare", [.. s_isolation, "--net", "bash", "-c", "PATH=$PATH:/usr/sbin; ip link set lo up"])).ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }
}
