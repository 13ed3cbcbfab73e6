using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace WebEtcd.Architecture.Tests;

/// <summary>The runtime's two methods for syncs drop errors on Unix. The analyzer bans them in two projects; this test covers all.</summary>
public sealed class SyncTests
{
    /// <summary>A call of Flush without arguments refers to the class Stream.</summary>
    private static readonly string[] BannedMembers = ["System.IO.FileStream.Flush", "System.IO.RandomAccess.FlushToDisk"];

    [Fact]
    public void No_assembly_of_the_program_syncs_with_the_methods_of_the_runtime()
    {
        string[] assemblies =
        [
            .. Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll")
                .Where(path => Path.GetFileName(path).StartsWith("WebEtcd", StringComparison.OrdinalIgnoreCase))
                .Where(path => !Path.GetFileName(path).Contains(".Test", StringComparison.Ordinal)),
        ];
        Assert.Contains("webetcd.dll", assemblies.Select(Path.GetFileName));
        Assert.All(assemblies, assembly => Assert.Empty(BannedCallsOf(assembly)));
    }

    [Fact]
    public void The_check_itself_finds_what_it_bans()
    {
        using (FileStream file = File.Create(Path.GetTempFileName(), bufferSize: 0, FileOptions.DeleteOnClose))
        {
            file.Flush(flushToDisk: true);
            RandomAccess.FlushToDisk(file.SafeFileHandle);
        }

        Assert.Equal(BannedMembers, BannedCallsOf(typeof(SyncTests).Assembly.Location));
    }

    private static string[] BannedCallsOf(string assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly));
        return [.. BannedMembers.Intersect(PureCoreTests.Members(file.GetMetadataReader()))];
    }
}
