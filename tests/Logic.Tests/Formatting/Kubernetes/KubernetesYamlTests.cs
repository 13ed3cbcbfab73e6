using WebEtcd.Logic.Formatting.Kubernetes;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Logic.Tests.Formatting.Kubernetes;

public sealed class KubernetesYamlTests
{
    // Seconds of 2026-01-02T03:04:05Z.
    private const long Moment = 1767323045;

    private static readonly byte[] Secret = Of(
        "v1",
        "Secret",
        Message(1, Text(1, "db"), Entry(12, "kubectl.kubernetes.io/last-applied-configuration", """{"data":{"password":"aHVudGVyMg=="}}"""), Entry(12, "team", "shop")),
        Entry(2, "password", "hunter2"),
        Text(3, "Opaque"));

    [Fact]
    public void A_deployment_reads_as_kubectl_prints_it()
    {
        byte[] container = Message(2, Text(1, "web"), Text(2, "nginx:1.27"), Message(6, Number(3, 8080), Text(4, "TCP")), Message(8, Message(1, Text(1, "cpu"), Message(2, Text(1, "100m")))), Text(14, ""));
        byte[] value = Of(
            "apps/v1",
            "Deployment",
            Message(1, Text(1, "web"), Text(3, "shop"), Text(4, ""), Number(7, 2), Message(8, Number(1, Moment)), Entry(11, "app", "web"), Message(17, Text(1, "kubectl"))),
            Message(2, Number(1, 0), Message(2, Entry(1, "app", "web")), Message(3, Message(1, Message(8)), Message(2, container, Text(3, "Always"))), Message(4, Message(2, Message(1, Number(1, 1), Text(3, "25%")), Message(2, Number(2, 1))))),
            Message(3, Number(1, 2), Number(2, 0)));

        var yaml = KubernetesYaml.Of(value, revision: 41);
        Assert.Equal(
            """
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              creationTimestamp: "2026-01-02T03:04:05Z"
              generation: 2
              labels:
                app: web
              name: web
              namespace: shop
              resourceVersion: "41"
            spec:
              replicas: 0
              selector:
                matchLabels:
                  app: web
              strategy:
                rollingUpdate:
                  maxSurge: 1
                  maxUnavailable: 25%
              template:
                metadata: {}
                spec:
                  containers:
                  - image: nginx:1.27
                    name: web
                    ports:
                    - containerPort: 8080
                      protocol: TCP
                    resources:
                      limits:
                        cpu: 100m
                  restartPolicy: Always
            status:
              observedGeneration: 2

            """,
            yaml?.Text);
        Assert.Null(yaml?.Problem);
    }

    [Fact]
    public void What_a_secret_holds_is_hidden_until_asked_for()
    {
        string hidden = KubernetesYaml.Of(Secret)!.Text;
        Assert.Contains("  password: (hidden, 7 bytes)\n", hidden, StringComparison.Ordinal);
        Assert.Contains("    team: shop\n", hidden, StringComparison.Ordinal);
        Assert.DoesNotContain("aHVudGVyMg", hidden, StringComparison.Ordinal);
        Assert.Contains("  password: aHVudGVyMg==\n", KubernetesYaml.Of(Secret, secrets: SecretDisplay.Shown)!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Versions_of_a_secret_can_be_told_apart_without_showing_them()
    {
        string Compared(string password) => KubernetesYaml.Of(Of("v1", "Secret", Entry(2, "password", password)), secrets: SecretDisplay.Compared)!.Text;
        Assert.Equal(Compared("hunter2"), Compared("hunter2"));
        Assert.NotEqual(Compared("hunter2"), Compared("hunter3"));
        Assert.DoesNotContain("aHVudGVyMg", Compared("hunter2"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_field_that_nobody_knows_is_told_with_its_place()
    {
        KubernetesYaml yaml = KubernetesYaml.Of(Of("v1", "ConfigMap", Message(1, Text(1, "c"), Text(999, "new")), Entry(2, "a", "b")))!;
        Assert.Equal("apiVersion: v1\ndata:\n  a: b\nkind: ConfigMap\nmetadata:\n  name: c\n# ConfigMap.metadata: field 999, 4 bytes\n", yaml.Text);
        Assert.StartsWith("1 field is newer", yaml.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_kind_that_nobody_knows_keeps_its_name()
    {
        KubernetesYaml yaml = KubernetesYaml.Of(Of("example.com/v1", "Thing", Text(1, "x")))!;
        Assert.Equal("apiVersion: example.com/v1\nkind: Thing\n", yaml.Text);
        Assert.Contains("not a built-in kind", yaml.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_object_is_none()
    {
        byte[] value = Of("v1", "ConfigMap", Message(1, Text(1, "c")));
        Assert.Null(KubernetesYaml.Of(value.AsMemory(0, value.Length - 1)));
        Assert.Null(KubernetesYaml.Of(Of("v1", "ConfigMap", [0x0a, 0x7f])));
        Assert.Null(KubernetesYaml.Of("no envelope"u8.ToArray()));
    }
}
