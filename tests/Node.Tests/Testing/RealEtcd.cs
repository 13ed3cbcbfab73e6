namespace WebEtcd.Node.Tests.Testing;

/// <summary>Where the real etcd's programs are. Give the tests that use them the trait <c>Needs.Etcd</c>.</summary>
internal static class RealEtcd
{
    private const string Variable = "WEBETCD_ETCD_BIN";

    /// <summary>Path of <c>etcd</c>, <c>etcdctl</c> or <c>etcdutl</c>. Without it the test is skipped.</summary>
    public static string Require(string program)
    {
        string folder = Environment.GetEnvironmentVariable(Variable) ?? "";
        string path = Path.Combine(folder, program);
        Assert.SkipUnless(folder.Length != 0 && File.Exists(path), $"{program} is not in the folder named by {Variable} ('{folder}')");
        return path;
    }
}
