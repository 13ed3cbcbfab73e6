using WebEtcd.Testing.S3;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>
/// An S3 store, and an environment with its keys. Requests of the library to the metadata service would also arrive at this store, and be visible as unsigned requests.
/// </summary>
public sealed class S3Environment : IAsyncDisposable
{
    private readonly string _profiles = Path.GetTempFileName();

    public S3Environment()
    {
        // The library looks for the file only once.
        Set("AWS_SHARED_CREDENTIALS_FILE", _profiles);
        Set("AWS_CONFIG_FILE", _profiles);
        Set("AWS_EC2_METADATA_SERVICE_ENDPOINT", Server.Url);
        Set("AWS_DEFAULTS_MODE", "auto");
        TakeKeys();
    }

    public S3Server Server { get; } = new();

    public static void GiveKeys(string id = S3Server.KeyId)
    {
        Set("AWS_ACCESS_KEY_ID", id);
        Set("AWS_SECRET_ACCESS_KEY", S3Server.Secret);
    }

    public static void TakeKeys()
    {
        Set("AWS_ACCESS_KEY_ID", null);
        Set("AWS_SECRET_ACCESS_KEY", null);
    }

    /// <summary>Removes all that a test has left in the store.</summary>
    public void Reset()
    {
        Server.Files.Clear();
        Server.Requests.Clear();
        Server.Fault = _ => null;
        Server.KeepsVersions = false;
        Server.PageSize = 1000;
        Server.ObeysRanges = Server.SendsTags = true;
        WriteProfile("");
    }

    public void WriteProfile(string text) => File.WriteAllText(_profiles, text);

    public async ValueTask DisposeAsync()
    {
        TakeKeys();
        await Server.DisposeAsync();
        File.Delete(_profiles);
    }

    private static void Set(string name, string? value) => Environment.SetEnvironmentVariable(name, value);
}

/// <summary>The environment belongs to the process, so its tests share one store and run one after the other.</summary>
[CollectionDefinition(nameof(S3Environment))]
public sealed class S3Tests : ICollectionFixture<S3Environment>;
