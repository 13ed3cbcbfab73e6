using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Journeys.Access;

public sealed class BackupDetailsTests
{
    private const string Location = "location-of-backups";

    [Fact]
    public async Task Only_root_sees_the_location_of_a_failing_backup()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using TestDirectory directory = new();
        await File.WriteAllTextAsync(directory[Location], "A file is in the way.", cancellation);
        string[] flags = [$"--backup-dir={directory[Location]}", "--backup-schedule=1h", "--backup-continuous"];
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Size = 1, Flags = flags });
        await cluster.StartAsync();
        ClusterMember member = cluster.Members[0];
        await ClusterUsers.EnableAsync(member);
        using HttpClient root = await SignInAsync(member, "root");
        using HttpResponseMessage added = await root.PostAsJsonAsync(
            "/v3/auth/user/add", new { name = "ann", password = ClusterUsers.Password }, cancellation);
        using HttpClient ann = await SignInAsync(member, "ann");

        (string Path, string ForAll)[] answers =
            [("/api/v1/findings", "details of backups"), ("/ui?events=all", "events__item"), ("/ui/storage", "backup-title")];
        foreach ((string path, string forAll) in answers)
        {
            Uri address = new(path, UriKind.Relative);
            await Eventually.TrueAsync($"root sees the location at {path}", async () =>
                (await root.GetStringAsync(address, cancellation)).Contains(Location, StringComparison.Ordinal));
            string text = await ann.GetStringAsync(address, cancellation);
            Assert.Contains(forAll, text, StringComparison.Ordinal);
            Assert.DoesNotContain(Location, text, StringComparison.Ordinal);
        }
    }

    /// <summary>Returns a client with a token for the API, and a cookie for pages.</summary>
    private static async Task<HttpClient> SignInAsync(ClusterMember member, string name)
    {
        HttpClient http = ClusterUsers.ClientOf(member, await ClusterUsers.LogInAsync(member, name));
        using FormUrlEncodedContent form = new([new("name", name), new("password", ClusterUsers.Password)]);
        using HttpResponseMessage answer = await http.PostAsync(new Uri("/ui/login", UriKind.Relative), form);
        answer.EnsureSuccessStatusCode();
        return http;
    }
}
