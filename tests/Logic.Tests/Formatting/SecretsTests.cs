using System.Text;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class SecretsTests
{
    [Theory]
    [InlineData("/db/password", "hunter2")]
    [InlineData("/db/DB_PASS", "hunter2")]
    [InlineData("/aws/access-key", "hunter2")]
    [InlineData("/a", "kind: Secret\ndata:\n  a: hunter2")]
    [InlineData("/a", "<db><password>hunter2</password></db>")]
    [InlineData("/a", "Server=db;Uid=app;Pwd=hunter2")]
    [InlineData("/a", "redis://:hunter2@cache")]
    [InlineData("/a", "Authorization: Bearer hunter2hunter2")]
    [InlineData("/a", "{\"password\":\"hunter2\",\"password\":\"hunter2\"}")]
    [InlineData("/a", "{\"password\":\"hunter2\"")]
    [InlineData("/a", "k8s\0\u0012\u007fpassword hunter2")]
    [InlineData("/db/rootPass", "hunter2")]
    [InlineData("/a", "dbpwd=hunter2")]
    [InlineData("/a", "port 6379\nrequirepass hunter2\n")]
    [InlineData("/a", "db.user app\r\ndb.password hunter2\r\n")]
    [InlineData("/a", "backup --db-password hunter2")]
    [InlineData("/a", "<name>db.password</name>\n<value>hunter2</value>")]
    [InlineData("/a", "DataSource: app:hunter2@tcp(db:3306)/shop")]
    [InlineData("/a", "Authorization: Basic YXBwOmh1bnRlcjI=")]
    [InlineData("/a", "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhcHAifQ.")]
    [InlineData("/db/pw", "hunter2")]
    [InlineData("/数据库/密码", "hunter2")]
    [InlineData("/a", "用户: app\n密码：hunter2")]
    [InlineData("/secrets/db/name", "hunter2")]
    [InlineData("/secrets-prod/db", "hunter2")]
    [InlineData("/services/token-service/password", "hunter2")]
    [InlineData("/ci/admin_tokens", "hunter2")]
    [InlineData("/ci/secret_profile", "hunter2")]
    [InlineData("/a", "PGPASSWORD=hunter2")]
    [InlineData("/a", "SECRETKEY=hunter2")]
    [InlineData("/a", "ENV DB_PASSWORD hunter2")]
    [InlineData("/a", "set dbPassword hunter2")]
    [InlineData("/a", "define('DB_PASSWORD', 'hunter2');")]
    [InlineData("/a", "props.put(\"password\", \"hunter2\")")]
    [InlineData("/a", "DB_PASSWORD,hunter2")]
    [InlineData("/a", "CREATE USER a WITH PASSWORD 'hunter2';")]
    [InlineData("/a", "proxy_set_header Authorization \"Basic hunter2\";")]
    [InlineData("/a", "proxy_set_header X-Api-Key hunter2;")]
    [InlineData("/a", "masterauth hunter2")]
    [InlineData("/shop/APP_KEY", "hunter2")]
    [InlineData("/shop/appKey", "hunter2")]
    [InlineData("/shop/aes_key", "hunter2")]
    [InlineData("/shop/DBPASS", "hunter2")]
    [InlineData("/shop/pgpass", "hunter2")]
    [InlineData("/a", "/blob?sv=1&sig=hunter22")]
    [InlineData("/a", "/blob?Signature=hunter22")]
    [InlineData("/a", "/maps?key=hunter2hunter2hunter")]
    [InlineData("/a", "discord.com/api/webhooks/1/hunter2")]
    [InlineData("/a", "api.telegram.org/bot1:hunter2/send")]
    public void A_value_with_a_secret_is_hidden(string key, string value) => Assert.Equal(HiddenValue.Dots, Shown(key, value));

    [Theory]
    [InlineData("HOST=db\nSECRET_KEY_BASE=hunter2", "HOST=db\nSECRET_KEY_BASE=••••••")]
    [InlineData("db:\n  password: |\n    hunter2", "db:\n  password: ••••••")]
    [InlineData("env:\n- name: DB_PASSWORD\n  value: hunter2", "env:\n- name: ••••••")]
    [InlineData("[db]\npassword             = hunter2", "[db]\npassword             = ••••••")]
    [InlineData("users:\n- user:\n    client-key-data: aHVudGVy", "users:\n- user:\n    client-key-data: ••••••")]
    public void A_text_loses_only_the_lines_of_its_secrets(string value, string shown) => Assert.Equal(shown, Shown("/a", value));

    [Theory]
    [InlineData("{'timeout':80,'password':'hunter2'}", "{'timeout':80,'password':'••••••'}")]
    [InlineData("{'credentials':{'user':'app','pin':1234},'on':true}", "{'credentials':{'user':'••••••','pin':'••••••'},'on':true}")]
    [InlineData("['postgres://app:hunter2@db','x']", "['••••••','x']")]
    [InlineData("[{'name':'API_KEY','value':'hunter2'}]", "[{'name':'API_KEY','value':'••••••'}]")]
    [InlineData("{'items':[{'kind':'Secret','data':{'a':'aHVudGVy'}}]}", "{'items':[{'kind':'Secret','data':{'a':'••••••'}}]}")]
    [InlineData("{'mood':'😀','token':'hunter2'}", "{'mood':'😀','token':'••••••'}")]
    [InlineData("[{'Name':'API_KEY','Value':'hunter2'}]", "[{'Name':'API_KEY','Value':'••••••'}]")]
    [InlineData("{'args':['--password','hunter2','--token-file','/t']}", "{'args':['--password','••••••','--token-file','/t']}")]
    [InlineData("{'auths':{'registry':{'auth':'aHVudGVy'}}}", "{'auths':{'registry':{'auth':'••••••'}}}")]
    [InlineData("{'headers':{'Authorization':'Basic aHVudGVy'}}", "{'headers':{'Authorization':'••••••'}}")]
    [InlineData("{'max_tokens':4096,'密钥':'hunter2'}", "{'max_tokens':4096,'密钥':'••••••'}")]
    public void JSON_loses_only_its_secrets(string value, string shown) => Assert.Equal(shown.Replace('\'', '"'), Shown("/a", value.Replace('\'', '"')));

    [Theory]
    [InlineData("/bypass/compass", "passengers: 4")]
    [InlineData("/a", "https://example.com:8080/a@b")]
    [InlineData("/a", "{\"secretName\":\"tls\",\"useToken\":true}")]
    [InlineData("/db/password", "")]
    [InlineData("/a", "Please change your password today")]
    [InlineData("/a", "backup --password-file /etc/login")]
    [InlineData("/a", "{\"author\":\"shop\",\"auth\":{\"mode\":\"oidc\"}}")]
    [InlineData("/services/token-service/replicas", "3")]
    [InlineData("/authorization/mode", "rbac")]
    [InlineData("/staff/secretary", "Ann")]
    [InlineData("/llm/tokenizer", "bpe")]
    [InlineData("/login/password_min_length", "12")]
    [InlineData("/登录/密码长度", "12")]
    [InlineData("/a", "max_tokens: 4096\ntokens_per_minute: 9\npasswordless: on")]
    [InlineData("/a", "{\"maxOutputTokens\":4096,\"tokenCount\":7,\"token-service\":{\"replicas\":3}}")]
    [InlineData("/shop/cache_key", "user:1")]
    [InlineData("/shop/sort_key", "name")]
    [InlineData("/shop/whatsapp_key", "F2")]
    [InlineData("/a", "A top-secret plan has a per-token price")]
    [InlineData("/a", "DB_PASSWORD_FILE /run/login")]
    [InlineData("/a", "token_bucket 10")]
    [InlineData("/a", "DB_PASSWORD # see the wiki")]
    [InlineData("/a", "user,db_password,mail\nann,x,a")]
    [InlineData("/a", "db_password,user,mail")]
    [InlineData("/a", "password,user")]
    [InlineData("/a", "\"user\",\"password\",\"mail\"")]
    [InlineData("/a", "Authorization basic rules")]
    [InlineData("/a", "/keys?key=hunter2hunter2hunte")]
    [InlineData("/a", "/blob?sig=hunter2")]
    [InlineData("/a", "task-0123456789-0123456789-0123456789")]
    [InlineData("/a", """
        {"apiVersion":"v1","kind":"Pod","metadata":{"name":"shop"},"spec":{"volumes":[{"name":"tls","secret":{"secretName":"shop-tls","defaultMode":420}},
        {"name":"api","projected":{"sources":[{"serviceAccountToken":{"path":"file","expirationSeconds":3607}}]}}]}}
        """)]
    public void Other_values_stay(string key, string value) => Assert.Null(Shown(key, value));

    [Theory]
    [InlineData("sk_live_")]
    [InlineData("whsec_")]
    [InlineData("sk-")]
    [InlineData("ghp_")]
    [InlineData("github_pat_")]
    [InlineData("glpat-")]
    [InlineData("xoxb-")]
    [InlineData("AKIA")]
    [InlineData("AIza")]
    [InlineData("LTAI")]
    [InlineData("hvs.")]
    [InlineData("npm_")]
    [InlineData("wet_")]
    public void A_token_is_known_by_the_mark_of_its_issuer(string mark) => Assert.Equal(HiddenValue.Dots, Shown("/a", mark + new string('7', 36)));

    [Fact]
    public void A_secret_in_another_encoding_is_hidden()
    {
        byte[] cbor = [0xd9, 0xd9, 0xf7, 0xa1, 0x68, .. "password"u8, 0x67, .. "hunter2"u8];
        byte[] utf16 = [0xff, 0xfe, .. Encoding.Unicode.GetBytes("Pwd=hunter2")];
        Assert.All([cbor, utf16, Encoding.BigEndianUnicode.GetBytes("Pwd=hunter2")], value =>
        {
            Assert.True(HiddenValue.Is(Secrets.Hide("/a"u8, value)));
            Assert.True(HiddenValue.Is(Secrets.HideStart("/a"u8, value, isWhole: false)));
        });
    }

    [Fact]
    public void Text_that_is_cut_within_a_character_stays()
    {
        byte[] start = "A token is a 令牌"u8[..^1].ToArray();
        Assert.Same(start, Secrets.HideStart("/a"u8, start, isWhole: false));
    }

    [Theory]
    [InlineData("apiVersion: v1\ndata:\n  a: aHVudGVy")]
    [InlineData("{\"apiVersion\":\"v1\",\"data\":{\"a\":\"aHVudGVy")]
    public void A_manifest_that_is_cut_before_its_kind_is_hidden(string start) =>
        Assert.True(HiddenValue.Is(Secrets.HideStart("/a"u8, Encoding.UTF8.GetBytes(start), isWhole: false)));

    [Fact]
    public void A_copy_of_a_Secret_in_any_annotation_is_hidden()
    {
        const string Copy = """{"apiVersion":"v1","kind":"Secret","stringData":{"a":"hunter2"}}""";
        byte[] secret = Of("v1", "Secret", Message(1, Text(1, "db"), Entry(12, "kapp.k14s.io/original", Copy)), Entry(2, "a", "hunter2"));
        string yaml = HiddenValue.WithoutHashes(KubernetesYaml.Of(Secrets.Hide("/x"u8, secret))!.Text);
        Assert.Contains("kapp.k14s.io/original", yaml, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", yaml, StringComparison.Ordinal);
    }

    [Fact]
    public void Placeholders_differ_between_versions_and_between_keys()
    {
        Assert.Equal(Secrets.Hide("/token"u8, "a"u8), Secrets.Hide("/token"u8, "a"u8));
        Assert.NotEqual(Secrets.Hide("/token"u8, "a"u8), Secrets.Hide("/token"u8, "b"u8));
        Assert.NotEqual(Secrets.Hide("/token"u8, "a"u8), Secrets.Hide("/token2"u8, "a"u8));
    }

    [Fact]
    public void A_password_that_is_cut_off_is_hidden() =>
        Assert.True(HiddenValue.Is(Secrets.HideStart("/a"u8, "postgres://app:hunt"u8.ToArray(), isWhole: false)));

    [Fact]
    public void A_Kubernetes_object_keeps_its_other_fields()
    {
        byte[] map = Of("v1", "ConfigMap", Message(1, Text(1, "app")), Entry(2, "level", "debug"), Entry(2, "password", "hunter2"));
        string yaml = HiddenValue.WithoutHashes(KubernetesYaml.Of(Secrets.Hide("/registry/configmaps/default/app"u8, map))!.Text);
        Assert.Equal(KubernetesYaml.Of(map)!.Text.Replace("hunter2", HiddenValue.Dots, StringComparison.Ordinal), yaml);
    }

    [Fact]
    public void A_Kubernetes_Secret_is_compared_by_the_sizes_and_hashes_of_its_values()
    {
        byte[] secret = Of("v1", "Secret", Message(1, Text(1, "db")), Entry(2, "a", "hunter2"));
        byte[] hidden = Secrets.Hide("/x"u8, secret)!;
        Assert.Equal(KubernetesYaml.Of(secret, secrets: SecretDisplay.Compared)!.Text, KubernetesYaml.Of(hidden, secrets: SecretDisplay.Shown)!.Text);
    }

    [Theory]
    [InlineData("smtp://mailer@example.org:hunter2@mail.example.org:587")]
    [InlineData("redis://:hunter2/x+Yw==@cache:6379/0")]
    [InlineData("redis://:123/hunter2@cache")]
    [InlineData("postgres://app:hunter2/x@db")]
    [InlineData("postgres://app:123456/hunter2@db")]
    [InlineData("postgres://app:@hunter2@db")]
    [InlineData("postgres://me@corp:2024#hunter2@db/shop")]
    [InlineData("mongodb+srv://app:4/hunter2@db")]
    [InlineData("amqp://shop/app:hunter2@queue")]
    [InlineData("oci://app:hunter2@host/app@sha256:0a1b")]
    [InlineData("app:P@hunter2@tcp(db:3306)/shop")]
    [InlineData("jdbc:oracle:thin:app/hunter2@db:1521/shop")]
    [InlineData("https://hunter2hunter2hunter@example.org/1")]
    [InlineData("https://hunter2hunter2hunter:@example.org/1")]
    public void The_login_of_an_address_is_hidden(string address)
    {
        Assert.Equal(HiddenValue.Dots, Shown("/a", address));
        Assert.Equal($"[\"{HiddenValue.Dots}\"]", Shown("/a", $"[\"{address}\"]"));
        Assert.Equal($"port: 1\nurl: {HiddenValue.Dots}", Shown("/a", $"port: 1\nurl: {address}"));
    }

    [Theory]
    [InlineData("https://aws:{0}@registry/simple")]
    [InlineData("postgres://app:a/{0}@db")]
    [InlineData("https://1{0}@example.org")]
    [InlineData("app:{0}@tcp(db:3306)/shop")]
    [InlineData("jdbc:oracle:thin:app/{0}@db")]
    public void A_login_is_hidden_at_any_length(string address)
    {
        foreach (int length in (int[])[254, 255, 256, 257, 700, 5000])
        {
            string value = address.Replace("{0}", new string('x', length), StringComparison.Ordinal);
            Assert.Equal(HiddenValue.Dots, Shown("/a", value));
        }
    }

    [Fact]
    public void A_long_password_that_is_cut_off_is_hidden() =>
        Assert.True(HiddenValue.Is(Secrets.HideStart("/a"u8, Encoding.UTF8.GetBytes("https://aws:".PadRight(4096, 'x')), isWhole: false)));

    [Theory]
    [InlineData("https://host:8443/", "x")]
    [InlineData("https://host/", "a:b/")]
    [InlineData("", "http://host,")]
    [InlineData("mongodb://", "db:27017,")]
    [InlineData("", "'http://db:80',")]
    public void A_long_address_without_a_login_stays(string start, string part) =>
        Assert.Null(Shown("/a", start + string.Concat(Enumerable.Repeat(part, 700))));

    [Theory]
    [InlineData("https://host:8443/@team/x")]
    [InlineData("https://[::1]:8443/@team/x")]
    [InlineData("https://host:8443?to=a/b@example.org")]
    [InlineData("https://host/v1/users/x:get/a@b")]
    [InlineData("ghcr.io/org/app@sha256:0a1b")]
    [InlineData("oci://host/app:1.2@sha256:0a1b")]
    [InlineData("docker://alpine:3@sha256:0a1b")]
    [InlineData("actions/checkout@v4")]
    [InlineData("ssh://git@host")]
    [InlineData("ssh://git@host:22/shop.git@main")]
    [InlineData("postgres://app@db")]
    [InlineData("postgres://db:5432/shop?user=ann@corp")]
    [InlineData("https://hunter2hunter2hunte@example.org")]
    [InlineData("https://deploymentsofthewholeshop@example.org")]
    [InlineData("https://01234567890123456789@example.org")]
    [InlineData("app/shop@db:1521")]
    [InlineData("jdbc:oracle:thin:@db:1521/shop")]
    [InlineData("{\"url\":\"http://host/x\",\"owner\":\"ann@example.org\"")]
    public void An_address_without_a_secret_stays(string address) => Assert.Null(Shown("/a", address));

    [Theory]
    [InlineData("""{"url":"postgres:\/\/app:hunter2@db\/shop"}""")]
    [InlineData("""{"\u5bc6\u7801":"hunter2"}""")]
    [InlineData("""{"\u0070\u0061\u0073\u0073word":"hunter2"}""")]
    [InlineData("\uFEFF" + """{"url":"postgres:\/\/app:hunter2@db"}""")]
    [InlineData("\"postgres:\\/\\/app:hunter2@db\"")]
    [InlineData("""{"inner":"{\"url\":\"postgres:\\\/\\\/app:hunter2@db\"}"}""")]
    [InlineData("""{"conf":"port 1\npass: hunter2"}""")]
    [InlineData(@"\u5BC6\u7801=hunter2")]
    [InlineData(@"url=jdbc\:oracle\:thin\:app/hunter2@db")]
    [InlineData(@"DOMAIN\token=hunter2")]
    [InlineData("port: 1\npassword: x\nurl: \"postgres:\\/\\/app:hunter2\\u0040db\"")]
    public void A_secret_is_hidden_whatever_its_escapes(string value)
    {
        Assert.DoesNotContain("hunter2", Shown("/a", value) ?? value, StringComparison.Ordinal);
        Assert.True(HiddenValue.Is(Secrets.HideStart("/a"u8, Encoding.UTF8.GetBytes(value), isWhole: false)));
    }

    [Fact]
    public void An_escaped_password_that_is_cut_off_is_hidden() =>
        Assert.True(HiddenValue.Is(Secrets.HideStart("/a"u8, """{"url":"postgres:\/\/app:hunt"""u8.ToArray(), isWhole: false)));

    [Fact]
    public void Escapes_alone_hide_no_value_however_large_it_is() =>
        Assert.Null(Shown("/a", $"[{string.Join(',', Enumerable.Repeat(@"[""\u5317\u4eac\/""]", 80_000))}]"));

    private static string? Shown(string key, string value) =>
        Secrets.Hide(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)) is { } hidden
            ? HiddenValue.WithoutHashes(Encoding.UTF8.GetString(hidden))
            : null;
}
