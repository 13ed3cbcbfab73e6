using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>Runs the test vectors of etcd-io/raft, which are not part of this repository.</summary>
[Trait(Needs.Trait, Needs.Vectors)]
public sealed class VectorTests
{
    private const string Variable = "WEBETCD_RAFT_VECTORS";

    public static TheoryData<string> Names => [.. VectorCatalog.Applicable];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_core_behaves_as_the_vector_expects(string name)
    {
        ILookup<string, string> files = FindFiles();
        Assert.SkipUnless(files.Contains(name), $"{name}.txt is not in the folder that {Variable} names.");
        foreach (string file in files[name])
        {
            string? difference = VectorRunner.FindDifference(File.ReadAllText(file));
            Assert.True(difference is null, $"{file}, {difference}");
        }
    }

    [Fact]
    public void Each_vector_is_run_or_has_a_reason_why_it_does_not_apply()
    {
        IEnumerable<string> vectors = FindFiles()
            .Where(files => files.SelectMany(File.ReadLines).Contains(Command.Separator))
            .Select(files => files.Key);
        Assert.Empty(vectors.Except(VectorCatalog.Applicable).Except(VectorCatalog.NotApplicable.Keys));
    }

    private static ILookup<string, string> FindFiles()
    {
        string folder = Environment.GetEnvironmentVariable(Variable) ?? "";
        Assert.SkipWhen(folder == "", $"Set {Variable} to a checkout of etcd-io/raft 3.7.0; see tests/README.md.");
        folder = Path.GetFullPath(folder);
        Assert.True(Directory.Exists(folder), $"{Variable} names {folder}, which is not a folder.");
        ILookup<string, string> files = Directory.EnumerateFiles(folder, "*.txt", SearchOption.AllDirectories)
            .ToLookup(file => Path.GetFileNameWithoutExtension(file));
        bool hasVector = VectorCatalog.Applicable.Any(files.Contains);
        Assert.True(hasVector, $"{Variable} names {folder}, which has no vector that applies.");
        return files;
    }
}
