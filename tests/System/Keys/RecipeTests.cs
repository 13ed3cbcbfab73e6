using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>The shell functions of docs/recipes.md, in situations that their examples do not show.</summary>
public sealed class RecipeTests : ClusterTest
{
    /// <summary>The command of the loop adds a line to "reloads". The loop's pauses are shortened.</summary>
    private const string FolderScript = """
        put() { command curl --fail -X PUT --data-binary "$2" "localhost:2379/api/v1/keys/$1" > /dev/null; }
        lines() { until [ "$(wc -l < "$1")" -ge "$2" ]; do sleep 1; done; }
        sleep() { command sleep 0.05; }
        show() { echo "$(wc -l < reloads) reloads, $(grep -c '^[A-Z0-9]*=' app.env) names;"; }
        touch reloads

        """;

    private const string StartLoop = """
        mirror_folder app app.env 'echo >> reloads' > loop.log 2>&1 &
        trap "kill $!" EXIT
        lines reloads 1

        """;

    [Fact]
    public async Task The_env_file_follows_a_folder_of_several_pages_and_is_reloaded_only_after_a_change()
    {
        ClusterMember member = await StartOneAsync();
        var values = Enumerable.Range(0, 1100).ToDictionary(static number => $"K{number:0000}", static _ => "1");
        values["ODD"] = "it's \"quoted\" \\ $(touch ran) `touch ran` $HOME\nsecond line\n";
        values["PLAIN"] = "$(touch ran)\n\"a\"";
        using KeysClient client = new(member.Ports.ClientUrl);
        (await client.SendAsync("POST", "/import/app/", JsonSerializer.SerializeToUtf8Bytes(values))).Ok();

        string printed = await RunAsync(member, "mirror_folder", FolderScript + """
            touch calls
            curl() { echo >> calls; command curl "$@"; }

            """ + StartLoop + """
            show
            sh -c '. ./app.env; printf "%s|%s" "$ODD" "$PLAIN"' | base64 -w0
            test ! -e ran

            # The third call waits. A write of the same value causes an export, and the next wait.
            lines calls 3
            put other/key 1
            put app/K0000 1
            lines calls 5
            show

            put app/K1099 2
            lines reloads 2
            grep K1099 app.env
            command curl --fail -X DELETE 'localhost:2379/api/v1/keys/app/?prefix' > /dev/null
            lines reloads 3
            echo "$(wc -c < app.env) bytes;"
            put app/NEW 1
            lines reloads 4
            show
            """);

        string read = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{values["ODD"]}|{values["PLAIN"]}"));
        Assert.Equal($"1 reloads, 1102 names;{read}1 reloads, 1102 names;K1099=20 bytes;4 reloads, 1 names;", printed);
    }

    [Fact]
    public async Task A_failed_reload_is_repeated_after_a_pause_until_a_corrected_key_arrives()
    {
        string printed = await RunAsync(await StartOneAsync(), "mirror_folder", FolderScript + """
            curl() { echo >> calls; command curl "${@/wait=30/wait=1}"; }
            touch calls tries pauses
            put app/A wrong
            (
              sleep() { [ "$1" != 5 ] || echo >> pauses; }
              mirror_folder app app.env 'echo >> tries; grep -q right app.env && echo >> reloads'
            ) > loop.log 2>&1 &
            trap "kill $!" EXIT
            lines tries 3
            lines pauses 2
            show

            put app/A right
            lines reloads 1
            lines calls $(($(wc -l < calls) + 4))
            show
            """);

        Assert.Equal("0 reloads, 1 names;1 reloads, 1 names;", printed);
    }

    /// <param name="failure">Replaces the calls of one route.</param>
    [Theory]
    [InlineData("export", "echo HALF=1 > app.env.new; printf 3; return 18")]
    [InlineData("export", "echo '<html>' > app.env.new")]
    [InlineData("export", "command curl \"${@/export\\/app/export/none}\"")]
    [InlineData("keys", "return 7")]
    [InlineData("keys", "printf '{\"count\":0,} '")]
    [InlineData("keys", "command curl \"${@/limit=1/limit=0}\"")]
    public async Task The_env_file_stays_after_an_error_and_catches_up_later(string route, string failure)
    {
        string printed = await RunAsync(await StartOneAsync(), "mirror_folder", FolderScript + $$"""
            touch failures
            curl() {
              if [ -e broken ] && [[ $* == *v1/{{route}}/* ]]; then echo >> failures; {{failure}}; else command curl "$@"; fi
            }
            put app/A 1

            """ + StartLoop + """
            touch broken
            put app/A 1
            lines failures 3
            put app/B 1
            lines failures $(($(wc -l < failures) + 2))
            show
            rm broken
            lines reloads 2
            show
            """);

        Assert.Equal("1 reloads, 1 names;2 reloads, 2 names;", printed);
    }

    [Fact]
    public async Task A_boot_script_reads_its_keys_without_a_quorum_with_a_password_but_not_with_a_named_token()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 3 });
        ClusterMember member = cluster.Members[0];
        using KeysClient client = new(member.Ports.ClientUrl);
        (await client.PutAsync("/keys/boot/a", "1")).Ok();
        (await client.PutAsync("/keys/boot/b", "2")).Ok();
        await client.GatewayAsync("/v3/auth/user/add", """{"name":"root","password":"pw"}""");
        await client.GatewayAsync("/v3/auth/user/grant", """{"user":"root","role":"root"}""");
        await client.GatewayAsync("/v3/auth/enable", "{}");
        string login = (await client.GatewayAsync("/v3/auth/authenticate", """{"name":"root","password":"pw"}""")).GetProperty("token").GetString()!;
        KeysAnswer created = await client.SendAsync("POST", "/tokens", """{"name":"boot"}"""u8.ToArray(), ("Authorization", login));
        string named = $"-H 'Authorization: Bearer {created.Ok().Json.GetProperty("token")}'";
        Task<string> BootAsync(string options, string keys = "boot/a boot/b") => RunAsync(member, "read_keys", $$"""
            curl() { command curl {{options}} "$@"; }
            printf old > a
            read_keys {{keys}} 2>&1 && cat a b || cat a
            """);

        Assert.Equal("12", await BootAsync(named));
        Assert.Equal("cannot read none/a: 404old", await BootAsync(named, "none/a"));

        await Task.WhenAll(cluster.Members.Skip(1).Select(other => other.KillAsync()));
        Assert.Equal("the keys may be stale12", await BootAsync("-u root:pw"));
        Assert.Equal("the keys may be stale12", await BootAsync($"-H 'Authorization: Bearer {login}'"));
        Assert.Equal("the keys may be stalecannot read boot/a: no answerold", await BootAsync(named));
        Assert.Equal(2, (await client.GetAsync("/keys?serializable", ("Authorization", login))).Ok().Json.GetProperty("count").GetInt32());
    }

    [Theory]
    [InlineData("mirror", "mirror app/A A")]
    [InlineData("mirror_folder", "mirror_folder app A true")]
    [InlineData("mirror_folder", "mirror_folder empty A true")]
    [InlineData("read_keys", "read_keys app/A")]
    public async Task Only_the_user_can_read_the_file(string function, string call)
    {
        string printed = await RunAsync(await StartOneAsync(), function, FolderScript + $"""
            umask 022
            put app/A secret
            touch A.new
            {call} > loop.log 2>&1 &
            trap "kill $! 2> /dev/null || true" EXIT
            until test -e A; do sleep 1; done
            ls -l A | cut -c 1-10
            """);

        Assert.Equal("-rw-------", printed);
    }

    /// <summary>Runs a script after the definition of a function of the page. Returns its output without line breaks.</summary>
    private static async Task<string> RunAsync(ClusterMember member, string function, string script)
    {
        string page = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "recipes.md"));
        string definition = Assert.Single(Regex.Matches(page, $@"^{function}\(\) \{{.*?^\}}\n", RegexOptions.Multiline | RegexOptions.Singleline)).Value;
        using TestDirectory directory = new();
        string printed = await new DocumentExample(definition + script, "").RunAsync(member.Process, directory.Root);
        return printed.Replace("\n", "", StringComparison.Ordinal);
    }

    private async Task<ClusterMember> StartOneAsync()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        return (await StartAsync(new ClusterOptions { Size = 1 })).Members[0];
    }
}
