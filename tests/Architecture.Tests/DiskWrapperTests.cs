using System.Reflection;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Architecture.Tests;

/// <summary>A wrapper that omits a method with a default body compiles, but that call no longer reaches the disk below it.</summary>
public sealed class DiskWrapperTests
{
    private static readonly Type[] Contracts = [typeof(IDisk), typeof(IDiskFile)];

    /// <summary>These use the file system directly, so no layer lies below them.</summary>
    private static readonly string[] Bottoms = [nameof(PhysicalDisk), "PhysicalDiskFile", nameof(BackupFile)];

    [Fact]
    public void Every_wrapper_declares_every_method()
    {
        // No other project of the product references Storage.
        Assembly[] assemblies = [typeof(IDisk).Assembly, Assembly.Load("webetcd")];
        Type[] wrappers =
        [
            .. assemblies.SelectMany(assembly => assembly.GetTypes())
                .Where(type => !type.IsInterface && Contracts.Any(type.IsAssignableTo) && !Bottoms.Contains(type.Name)),
        ];

        Assert.All(assemblies, assembly => Assert.Contains(wrappers, wrapper => wrapper.Assembly == assembly));
        Assert.Equal("", string.Join('\n', wrappers.SelectMany(FindOmitted)));
    }

    [Fact]
    public void An_omitted_method_is_found() => Assert.Contains("BackupFile.TryFree", FindOmitted(typeof(BackupFile)));

    /// <summary>A method of a base class counts as omitted too.</summary>
    private static IEnumerable<string> FindOmitted(Type wrapper) =>
        from contract in Contracts
        where wrapper.IsAssignableTo(contract)
        from method in wrapper.GetInterfaceMap(contract).TargetMethods
        where method.DeclaringType != wrapper
        select $"{wrapper.Name}.{method.Name}";
}
