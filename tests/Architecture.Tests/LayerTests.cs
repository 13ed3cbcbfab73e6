using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace WebEtcd.Architecture.Tests;

/// <summary>The folders of an assembly form layers: there are no cycles between folders, nor between top folders with all that is inside them.</summary>
public sealed class LayerTests
{
    [Theory]
    [InlineData("WebEtcd.Cli.dll")]
    [InlineData("WebEtcd.Dashboard.dll")]
    [InlineData("WebEtcd.Http2.dll")]
    [InlineData("WebEtcd.Logic.dll")]
    [InlineData("WebEtcd.Peers.dll")]
    [InlineData("WebEtcd.Raft.dll")]
    [InlineData("WebEtcd.Shared.dll")]
    [InlineData("WebEtcd.StateMachine.dll")]
    [InlineData("WebEtcd.Storage.dll")]
    [InlineData("webetcd.dll")]
    public void No_folders_use_each_other(string assembly)
    {
        IReadOnlyDictionary<string, SortedDictionary<string, string>> uses = FolderDependencies.Of(Path.Combine(AppContext.BaseDirectory, assembly));
        string[] circles = [.. FolderCycles.In(uses), .. FolderCycles.In(FolderDependencies.OfTopFolders(uses))];
        Assert.True(circles.Length == 0, $"{assembly}: {string.Join('\n', circles)}");
    }

    [Fact]
    public void Only_the_wiring_of_a_node_names_code_of_pages()
    {
        string[] users =
        [
            .. Repository.Files.Where(file => file.StartsWith("src/Node/", StringComparison.Ordinal) && file.EndsWith(".cs", StringComparison.Ordinal))
                .Where(file => Repository.Text(file).Contains("WebEtcd.Dashboard", StringComparison.Ordinal))
                .Select(file => file.Split('/')[2]).Distinct().Order(StringComparer.Ordinal),
        ];
        Assert.Equal(["Consoles", "Hosting"], users);
    }

    [Fact]
    public void What_pages_and_REST_share_needs_no_web_framework()
    {
        using PEReader file = new(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "WebEtcd.Logic.dll")));
        MetadataReader metadata = file.GetMetadataReader();
        string[] used = [.. metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name))];
        Assert.Contains("WebEtcd.Shared", used);
        Assert.DoesNotContain(used, name => name.StartsWith("Microsoft.AspNetCore", StringComparison.Ordinal));
    }

    [Fact]
    public void A_cycle_is_found_and_reported_with_its_links()
    {
        string circle = Assert.Single(FolderCycles.In(FolderDependencies.Of(typeof(LayerTests).Assembly.Location)));
        Assert.Contains("Planted.Upper uses WebEtcd.Architecture.Tests.Planted.Lower: House -> Ground", circle, StringComparison.Ordinal);
        Assert.Contains("Planted.Lower uses WebEtcd.Architecture.Tests.Planted.Upper: Ground -> House", circle, StringComparison.Ordinal);
    }
}
