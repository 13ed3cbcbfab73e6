namespace WebEtcd.Raft.Tests;

/// <summary>A checkout of etcd-io/raft, whose data-driven vectors are not part of this repository.</summary>
internal static class VectorFolder
{
    public const string LocationVariable = "WEBETCD_RAFT_VECTORS";

    /// <summary>The theory row that is used when the folder is missing.</summary>
    public const string Missing = "(no vectors)";

    public static string Path => Environment.GetEnvironmentVariable(LocationVariable) ?? "";

    /// <summary>The vectors in one folder of the checkout, relative to the checkout.</summary>
    public static TheoryData<string> Files(string testData)
    {
        string folder = System.IO.Path.Combine(Path, testData);
        string[] files = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.txt") : [];
        var rows = new TheoryData<string>();
        foreach (string? file in files.Order(StringComparer.Ordinal))
        {
            rows.Add(testData + "/" + System.IO.Path.GetFileName(file));
        }

        if (files.Length == 0)
        {
            rows.Add(Missing);
        }

        return rows;
    }

    /// <summary>Reads a file. Without the variable, the test is skipped.</summary>
    public static DataDrivenFile Read(string file)
    {
        Assert.SkipWhen(Path.Length == 0, $"needs a checkout of etcd-io/raft in {LocationVariable}; see tests/README.md");
        Assert.False(file == Missing, $"{LocationVariable} is not the absolute path of a checkout of etcd-io/raft: '{Path}'");
        return DataDrivenFile.Read(System.IO.Path.Combine(Path, file));
    }
}
