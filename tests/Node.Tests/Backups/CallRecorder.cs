using System.Reflection;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>The machine's disk, which records each call with its first argument.</summary>
public class CallRecorder : DispatchProxy
{
    private readonly PhysicalDisk _disk = new();

    public IList<string> Calls { get; } = [];

    /// <summary>The name of a method that fails; null for none.</summary>
    public string? FailingCall { get; set; }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        ArgumentNullException.ThrowIfNull(targetMethod);
        ArgumentNullException.ThrowIfNull(args);
        Calls.Add($"{targetMethod.Name} {args[0]}");
        return targetMethod.Name == FailingCall ? throw new IOException("input/output error") : targetMethod.Invoke(_disk, args);
    }
}
