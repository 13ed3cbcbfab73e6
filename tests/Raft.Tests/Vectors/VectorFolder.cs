namespace WebEtcd.Raft.Tests;

/// <summary>The folder with the data-driven vectors of etcd's raft, which are not part of this repository.</summary>
internal static class VectorFolder
{
    public const string LocationVariable = "WEBETCD_RAFT_VECTORS";

    /// <summary>The theory row that is used when the folder is missing.</summary>
    public const string Missing = "(no vectors)";

    public static string Path => Environment.GetEnvironmentVariable(LocationVariable) ?? "";

    /// <summary>Files of one kind ("interaction", "quorum", "confchange"), relative to the folder.</summary>
    public static TheoryData<string> Files(string kind)
    {
        string folder = System.IO.Path.Combine(Path, kind);
        string[] files = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.txt") : [];
        var rows = new TheoryData<string>();
        foreach (string? file in files.Order(StringComparer.Ordinal))
        {
            rows.Add(kind + "/" + System.IO.Path.GetFileName(file));
        }

        if (files.Length == 0)
        {
            rows.Add(Missing);
        }

        return rows;
    }

    /// <summary>Reads a file. When the folder is missing, the test is skipped.</summary>
    public static DataDrivenFile Read(string file)
    {
        if (file == Missing)
        {
            Assert.Skip($"{LocationVariable} names no folder with the test vectors of etcd's raft ('{Path}')");
        }

        return DataDrivenFile.Read(System.IO.Path.Combine(Path, file));
    }
}
