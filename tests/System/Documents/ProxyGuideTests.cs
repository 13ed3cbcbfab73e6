using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Follows docs/proxy.md from its first block to its last, with nginx as printed.</summary>
public sealed class ProxyGuideTests
{
    private const string Page = "docs/proxy.md";
    private const string Fence = "```";

    [Fact]
    public async Task The_guide_begins_with_a_login_and_ends_with_a_refused_request()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the guide is about WebEtcd");
        DocumentCommands[] blocks = [.. DocumentCommands.AllOf(SolutionFolder.Path, Page)];
        string[] parts = (await File.ReadAllTextAsync(Path.Combine(SolutionFolder.Path, Page))).Split(Fence);
        Assert.Equal([parts[1], parts[^2]], blocks.Select(block => "sh\n" + block.Text));

        await IsolatedShell.RunAsync(
            $$"""
            {{CommandStep.ExportTimeLimits}}
            {{blocks[0].ToScript()}}
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout etcd.key -out etcd.pem \
              -subj /CN=etcd.example.org -addext subjectAltName=DNS:etcd.example.org 2> /dev/null
            cat > proxy.conf <<'END'
            user root; master_process off; pid nginx.pid;
            events {}
            http {
              access_log off;
              client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
              {{ProxyRecipe.Nginx}}
            }
            END
            nginx -p "$PWD/" -c proxy.conf -e stderr || exit 1
            curl() { command curl --noproxy '*' --cacert etcd.pem --resolve etcd.example.org:443:127.0.0.1 "$@"; }
            {
            {{blocks[1].Text}}
            } | tee statuses
            [ "$(xargs < statuses)" = '200 401' ]
            """,
            TimeSpan.FromMinutes(4));
    }
}
