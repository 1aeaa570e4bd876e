package sparklake

import (
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/test/testcluster"
)

// lakeJars lists the jars for Iceberg and S3 by Spark version. Single modules replace the AWS SDK's full bundle, which
// would add up to 700 MB to an image.
var lakeJars = map[string][]testcluster.Jar{
	sparkdist.Spark359.Version: {
		{Path: "org/apache/iceberg/iceberg-spark-runtime-3.5_2.12/1.12.0/iceberg-spark-runtime-3.5_2.12-1.12.0.jar", SHA256: "8dd8c90e54ed1a20f2461309d047a255ee56382eb7c0a46162b27a4936fd86dc"},
		{Path: "org/apache/hadoop/hadoop-aws/3.3.4/hadoop-aws-3.3.4.jar", SHA256: "53f9ae03c681a30a50aa17524bd9790ab596b28481858e54efd989a826ed3a4a"},
		{Path: "com/amazonaws/aws-java-sdk-s3/1.12.797/aws-java-sdk-s3-1.12.797.jar", SHA256: "322f60899f4f0ea16e94d2d2a8c2f059cc2e0204e11f1f26654e08cf2df590e7"},
		{Path: "com/amazonaws/aws-java-sdk-core/1.12.797/aws-java-sdk-core-1.12.797.jar", SHA256: "75c70d4a7a5b6f3ee3f1fc86b1c7f91106acba4769744791fa4159c4c35bfebc"},
		{Path: "com/amazonaws/aws-java-sdk-dynamodb/1.12.797/aws-java-sdk-dynamodb-1.12.797.jar", SHA256: "e1659b0d9bf7888d0d2c720c59f3cde70eb238c4d05227bbf78c727e00d6caaf"},
	},
	sparkdist.Spark413.Version: {
		{Path: "org/apache/iceberg/iceberg-spark-runtime-4.1_2.13/1.12.0/iceberg-spark-runtime-4.1_2.13-1.12.0.jar", SHA256: "3123c3798af642dd537230923548e013ef41cc28b6626e5225808cf5670a0f82"},
		{Path: "org/apache/iceberg/iceberg-aws-bundle/1.12.0/iceberg-aws-bundle-1.12.0.jar", SHA256: "dd7e49ffa4ac9b215bed846581991259e3aec9bb2fa08d6cec029c46cd66d957"},
		{Path: "org/apache/hadoop/hadoop-aws/3.4.2/hadoop-aws-3.4.2.jar", SHA256: "d2d24e6b715b5656b9d238bf13b6682a07e2004dd36aad74a73aeb854319f4d9"},
		{Path: "software/amazon/awssdk/apache-client/2.54.17/apache-client-2.54.17.jar", SHA256: "0b00ae3d55c3d1213ca47b5651dc4c2a0080fc9b6192dde3d53c3da6c1811bcb"},
		{Path: "software/amazon/awssdk/s3-transfer-manager/2.54.17/s3-transfer-manager-2.54.17.jar", SHA256: "7bef0ea4efd5e0860bab63e08317040951edb51b72a5be734284c28b8324ab87"},
	},
}

// hdfsJars contain the HDFS servers for the Hadoop version of Spark 4.1, and a Kerberos KDC.
var hdfsJars = []testcluster.Jar{
	{Path: "org/apache/hadoop/hadoop-client-minicluster/3.4.2/hadoop-client-minicluster-3.4.2.jar", SHA256: "ae2406c544825b7734b8aad4f87eff60d9ec422284f0b16c2856032083b63c77"},
	{Path: "org/apache/kerby/kerb-simplekdc/2.1.2/kerb-simplekdc-2.1.2.jar", SHA256: "82d97d6ecf363afe8bad8b53beb79bf35ca6165127b109993e9edee788a27451"},
	{Path: "org/apache/kerby/kerb-client/2.1.2/kerb-client-2.1.2.jar", SHA256: "5d1f5c38cff9b4094f84e84cf868fe45b578f94c77abd20fe73f857d84c4b8c0"},
	{Path: "org/apache/kerby/kerb-admin/2.1.2/kerb-admin-2.1.2.jar", SHA256: "e190c812e7846b6413a940f64dead36b7b336ad6c99a19765a6af5e861e7dff7"},
	{Path: "org/apache/kerby/kerb-server/2.1.2/kerb-server-2.1.2.jar", SHA256: "9e388fa3246a964ad4ae42ee9d6271fa86040c9f6b60552c01f76de09136148b"},
	{Path: "org/apache/kerby/kerb-common/2.1.2/kerb-common-2.1.2.jar", SHA256: "d3bf1364e7caa508d8d3abdae70259b2ad255b9edf38879e57899307f84e48f0"},
	{Path: "org/apache/kerby/kerb-core/2.1.2/kerb-core-2.1.2.jar", SHA256: "7eca4bad352f15e9e0cb28636138ed41a917c640c25dfe178c5bbb3e9114ef9a"},
	{Path: "org/apache/kerby/kerb-crypto/2.1.2/kerb-crypto-2.1.2.jar", SHA256: "1acbbf33346c644535e19db9b1f0fd8fa043aab6ee1b73eeb0ad25b5c95dc6c8"},
	{Path: "org/apache/kerby/kerb-util/2.1.2/kerb-util-2.1.2.jar", SHA256: "b8c4ed7f1bac6aadadf0307b49f41e05dca5c61dbe2b1772df37e7225d9f08fe"},
	{Path: "org/apache/kerby/kerb-identity/2.1.2/kerb-identity-2.1.2.jar", SHA256: "ac26c413abaf3657868e4fcd355ef23737b7722f8f2451819cc84fde2342a30e"},
	{Path: "org/apache/kerby/kerby-config/2.1.2/kerby-config-2.1.2.jar", SHA256: "c46c030b082aa13d2e7ba3c837caf24d015e4fad675bb163c00d72672a5822da"},
	{Path: "org/apache/kerby/kerby-asn1/2.1.2/kerby-asn1-2.1.2.jar", SHA256: "aece8c08d4decff1bcf7cd06c9d43f30ec3bfc01ad8d57428443e9f037e06896"},
	{Path: "org/apache/kerby/kerby-pkix/2.1.2/kerby-pkix-2.1.2.jar", SHA256: "cd165285f84a1baef1dca4a21a27ffe88b5ff35d86f83c81e06d45d752ecb844"},
	{Path: "org/apache/kerby/kerby-util/2.1.2/kerby-util-2.1.2.jar", SHA256: "05ff4b1c6864b2660e9451a22dd58010c2a29dd1b296c41d0c3a82078db9c4b9"},
}
