using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Audit;

/// <summary>A member with an audit log. Tests call its services like the APIs do.</summary>
internal sealed class AuditedNode : IAsyncDisposable
{
    private readonly string _directory;

    private AuditedNode(string directory, AuthNode node)
    {
        _directory = directory;
        Node = node;
    }

    public AuthNode Node { get; }

    /// <summary>A client without a name.</summary>
    public static CallContext Caller { get; } = new() { Peer = "10.0.0.7:4711", Origin = new CallOrigin(ChangeSource.Grpc, "10.0.0.7", "tester/1") };

    private string File => Path.Combine(_directory, "audit.log");

    public static Task<AuditedNode> StartAsync(params string[] flags) => StartAsync(static _ => { }, flags);

    public static async Task<AuditedNode> StartAsync(Action<IServiceCollection> replace, params string[] flags)
    {
        string directory = Directory.CreateTempSubdirectory("webetcd-audit-").FullName;
        string data = Directory.CreateTempSubdirectory("webetcd-auth-").FullName;
        return new AuditedNode(directory, await AuthNode.StartAsync(data, [$"--audit-log={Path.Combine(directory, "audit.log")}", .. flags], replace));
    }

    /// <summary>All lines so far.</summary>
    public async Task<JsonElement[]> LinesAsync() => [.. (await TextAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))];

    /// <summary>The contents of the file.</summary>
    public async Task<string> TextAsync()
    {
        // Lines are written in order, so when this one is there, the others are too.
        var mark = AuditLine.Begin(DateTimeOffset.UtcNow);
        string name = $"mark-{Guid.NewGuid():N}";
        mark.Text("mark", name);
        Node.Get<AuditLog>().Add(mark.End());
        await Patience.UntilAsync(() => System.IO.File.Exists(File) && Read().Contains(name, StringComparison.Ordinal));
        return string.Concat(Read().Split('\n').Where(line => line.Length > 0 && !line.Contains("\"mark\":\"mark-", StringComparison.Ordinal)).Select(line => line + "\n"));
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private string Read()
    {
        using var reader = new StreamReader(System.IO.File.Open(File, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd();
    }
}
