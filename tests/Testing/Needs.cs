namespace WebEtcd.Testing;

/// <summary>
/// The trait of tests that <c>dotnet test</c> shortens or skips, and its values. <c>tests/System</c> runs every test with this trait again.
/// </summary>
public static class Needs
{
    public const string Trait = "Needs";

    /// <summary>A random test with more seeds than a quick run has; see <see cref="LongRun"/>.</summary>
    public const string Time = "time";

    /// <summary>The programs of the real etcd.</summary>
    public const string Etcd = "etcd";

    /// <summary>The test vectors of etcd's raft.</summary>
    public const string Vectors = "vectors";
}
