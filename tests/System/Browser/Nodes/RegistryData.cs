namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>Writes some hundred keys as Kubernetes, Patroni and a service registry name them, some of them with leases.</summary>
internal static class RegistryData
{
    public const string Pod = "/registry/pods/default/web-000";
    public const string JsonKey = "/registry/configmaps/kube-system/coredns";
    public const string LeasedKey = "/registry/masterleases/10.0.0.1";
    public const string DeploymentPod = "/registry/pods/checkout/checkout-7d9f8b6c5d-8hn2m";
    public const string PatroniMember = "/service/pg-main/members/pg-main-ip-10-0-1-17.eu-west-1.compute.internal";

    private const int Workers = 8;
    private const long LeaseSeconds = 3600;

    private static readonly string[] Namespaces = ["default", "kube-system", "payments", "shop", "staging"];
    private static readonly (string Kind, int Each)[] Kinds =
        [("pods", 24), ("services/specs", 6), ("deployments", 8), ("configmaps", 5), ("secrets", 4), ("endpointslices", 6), ("serviceaccounts/default", 1)];

    public static async Task FillAsync(INodeUnderTest node)
    {
        long lease = await node.GrantAsync(LeaseSeconds);
        List<(string Key, string Value, long Lease)> keys =
        [
            (JsonKey, """{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"coredns","namespace":"kube-system"},"data":{"Corefile":".:53 {\n  errors\n  health\n  cache 30\n}"}}""", 0),
            (LeasedKey, """{"ip":"10.0.0.1","port":6443}""", lease),
            ("/registry/masterleases/10.0.0.2", """{"ip":"10.0.0.2","port":6443}""", lease),
            ("compact_rev_key", "1042", 0),
            ("greeting", "Grüße aus Zürich ✓", 0),
        ];
        foreach ((string kind, int each) in Kinds)
        {
            foreach (string space in Namespaces)
            {
                keys.AddRange(Enumerable.Range(0, each).Select(i => ($"/registry/{kind}/{space}/web-{i:d3}", Thing(kind, space, i), 0L)));
            }
        }

        keys.AddRange(Enumerable.Range(0, 12).Select(i => ($"/registry/leases/kube-node-lease/node-{i:d2}", $"holder node-{i:d2}", lease)));
        keys.AddRange(await GeneratedNamesAsync(node));
        await Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = Workers }, async (entry, _) => await node.PutAsync(entry.Key, entry.Value, entry.Lease));
    }

    private static async Task<List<(string, string, long)>> GeneratedNamesAsync(INodeUnderTest node)
    {
        List<(string, string, long)> keys = [("/service/pg-main/config", """{"ttl":30,"loop_wait":10}""", 0)];
        string[] hosts = ["1-17", "1-18", "2-17"];
        foreach (string host in hosts.Select(end => $"ip-10-0-{end}.eu-west-1.compute.internal"))
        {
            keys.Add(($"/service/pg-main/members/pg-main-{host}", """{"state":"running","role":"replica"}""", await node.GrantAsync(LeaseSeconds)));
            keys.Add(($"/registry/pods/checkout/kube-controller-manager-{host}", Thing("pods", "checkout", 0), 0));
            keys.Add(($"/registry/pods/checkout/kube-controller-metrics-{host}", Thing("pods", "checkout", 0), 0));
            keys.Add(($"/hosts/{host}/state", "ready", 0));
        }

        foreach (string pod in "2xk4p 5qwrt 8hn2m bz7vc d4lfs jm9xw r6tgh w2pqk".Split(' ').Select(end => $"checkout-7d9f8b6c5d-{end}"))
        {
            keys.Add(($"/registry/pods/checkout/{pod}", Thing("pods", "checkout", 1), 0));
            keys.Add(($"/registry/events/checkout/{pod}.17a8b3c4d5e6f7a8", "Pulled", 0));
            keys.Add(($"/registry/events/checkout/{pod}.17a8b3c4d9f01b2c", "Started", 0));
        }

        string[] roles =
        [
            "admin", "system:node", "system:node-proxier", "system:controller:endpoint-controller", "system:controller:endpointslice-controller",
            "system:controller:endpointslicemirroring-controller", "system:controller:replicaset-controller",
            "system:controller:replication-controller", "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
            "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient",
        ];
        keys.AddRange(roles.Select(role => ($"/registry/clusterroles/{role}", "rules", 0L)));

        // UUIDs of version 7 begin with their time.
        for (int i = 0; i < 6; i++)
        {
            string id = $"0190b5a2-7c3e-7{i:x}4a-9c0e-1f3a5d7b9e21";
            keys.Add(($"/services/payment-gateway/{id}", $"10.0.3.{i}:8443", await node.GrantAsync(LeaseSeconds)));
            keys.Add(($"/tenants/{id}/plan", "basic", 0));
        }

        return keys;
    }

    private static string Thing(string kind, string space, int number) =>
        $$$"""{"kind":"{{{kind}}}","metadata":{"name":"web-{{{number:d3}}}","namespace":"{{{space}}}","labels":{"app":"web","tier":"front"}},"spec":{"replicas":{{{number + 1}}},"node":"node-{{{number % 12:d2}}}"}}""";
}
