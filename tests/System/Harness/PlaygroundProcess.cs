using System.Diagnostics;
using System.Text;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Harness;

/// <summary>A running <c>webetcd playground</c> and its output. <see cref="Dispose"/> kills it, and its nodes with it.</summary>
internal sealed class PlaygroundProcess : IDisposable
{
    private static readonly int[] Steps = [0, 1, 20000, 20001, 30000, 30001, 10000, 10001, 10002, 10003];

    private readonly StringBuilder _printed = new();

    private PlaygroundProcess(Process process, int firstPort)
    {
        Process = process;
        FirstPort = firstPort;
        process.OutputDataReceived += (_, line) =>
        {
            lock (_printed)
            {
                _printed.Append(line.Data).Append('\n');
            }
        };
        process.BeginOutputReadLine();
    }

    public Process Process { get; }

    /// <summary>The client port of the first node.</summary>
    public int FirstPort { get; }

    public string Printed
    {
        get
        {
            lock (_printed)
            {
                return _printed.ToString();
            }
        }
    }

    /// <param name="node">The number of the node, from 1.</param>
    public Uri Address(int node) => new($"http://127.0.0.1:{FirstPort + Steps[(node - 1) * 2]}");

    /// <summary>Starts it on free ports.</summary>
    public static PlaygroundProcess Start(string directory, params (string Name, string Value)[] variables)
    {
        ServerProgram program = Program();
        int port = FreePort();
        var start = new ProcessStartInfo(program.File, [.. program.FirstArguments, "playground", "--data-dir", directory, "--first-port", $"{port}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            StandardInputEncoding = new UTF8Encoding(false),
        };
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        return new PlaygroundProcess(Process.Start(start)!, port);
    }

    /// <summary>The program; skips the test if it runs against etcd.</summary>
    public static ServerProgram Program()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no playground");
        return ServerProgram.Target();
    }

    /// <summary>A port that is free together with the others of a playground, below the range that the system uses for outgoing connections.</summary>
    public static int FreePort()
    {
        for (int i = 0; i < 200; i++)
        {
            int port = Random.Shared.Next(1_100, 2_700);
            if (Steps.All(step => LoopbackPorts.TryTake(port + step)))
            {
                return port;
            }
        }

        Assert.Fail("no free ports");
        return 0;
    }

    public void Dispose()
    {
        if (!Process.HasExited)
        {
            Process.Kill();
        }

        Process.Dispose();
    }
}
