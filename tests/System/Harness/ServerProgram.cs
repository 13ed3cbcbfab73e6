namespace WebEtcd.SystemTests.Harness;

/// <summary>A server program, and how to start it.</summary>
internal sealed record ServerProgram(string Name, string File, IReadOnlyList<string> FirstArguments)
{
    private const string EtcdFolderVariable = "WEBETCD_ETCD_BIN";
    private const string LatestReleaseVariable = "WEBETCD_LATEST_RELEASE_BIN";
    private const string TargetVariable = "WEBETCD_CLUSTER_TARGET";
    private const string PublishedVariable = "WEBETCD_PUBLISHED_FILE";

    /// <summary>Whether the tests run against etcd instead of WebEtcd, to check the tests themselves.</summary>
    public static bool TargetIsEtcd => Environment.GetEnvironmentVariable(TargetVariable) == "etcd";

    /// <summary>WebEtcd as one published file, if the tests run with one.</summary>
    public static string? PublishedFile { get; } = Environment.GetEnvironmentVariable(PublishedVariable) is { Length: > 0 } file ? Path.GetFullPath(file) : null;

    /// <summary>The program under test.</summary>
    public static ServerProgram Target() => TargetIsEtcd ? Etcd() : WebEtcd();

    /// <summary>The published file; without one, the build.</summary>
    public static ServerProgram WebEtcd()
    {
        Assert.True(PublishedFile is null || System.IO.File.Exists(PublishedFile), $"{PublishedFile} of {PublishedVariable} is missing");
        return PublishedFile is null ? Build() : OfFile(PublishedFile);
    }

    /// <summary>A published file. One for Windows runs under Wine on other systems.</summary>
    public static ServerProgram OfFile(string file) =>
        file.EndsWith(".exe", StringComparison.OrdinalIgnoreCase) && !OperatingSystem.IsWindows()
            ? new ServerProgram("webetcd", "wine", [file])
            : new ServerProgram("webetcd", file, []);

    /// <summary>The WebEtcd that was built together with the tests.</summary>
    public static ServerProgram Build()
    {
        string assembly = Path.Combine(AppContext.BaseDirectory, "webetcd.dll");
        Assert.True(System.IO.File.Exists(assembly), $"{assembly} is missing: the build did not put the server beside the tests");
        return new ServerProgram("webetcd", "dotnet", [assembly]);
    }

    /// <summary>The previous release, for upgrades; skips the test if it is missing.</summary>
    public static ServerProgram Released()
    {
        // Without a folder, the path would lead to the program under test in the working directory.
        string folder = Environment.GetEnvironmentVariable(LatestReleaseVariable) ?? "";
        string file = Path.Combine(folder, "webetcd");
        bool exists = folder.Length > 0 && System.IO.File.Exists(file);
        Assert.SkipUnless(exists, $"a released version is missing: set {LatestReleaseVariable} to the folder of its program");
        return OfFile(file);
    }

    /// <summary>The real etcd; skips the test if it is missing.</summary>
    public static ServerProgram Etcd() => new("etcd", EtcdTool("etcd"), []);

    /// <summary>A program of the real etcd (etcd, etcdctl, etcdutl); skips the test if it is missing.</summary>
    public static string EtcdTool(string tool)
    {
        string? folder = Environment.GetEnvironmentVariable(EtcdFolderVariable);
        string? path = string.IsNullOrEmpty(folder) ? null : Path.Combine(folder, tool);
        Assert.SkipUnless(System.IO.File.Exists(path), $"the real {tool} is missing: set {EtcdFolderVariable} to the folder of etcd's programs");
        return path;
    }
}
