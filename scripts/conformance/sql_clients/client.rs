// The crate ksqldb against a server: see main.ts.

use futures_util::TryStreamExt;
use ksqldb::KsqlDB;
use serde_json::{json, Value};
use std::collections::HashMap;

async fn rows(client: &KsqlDB, query: &str) -> ksqldb::Result<Vec<Value>> {
    client.select::<Value>(query, &HashMap::new()).await?.try_collect().await
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ksqldb::Result<()> {
    let address = std::env::args().nth(1).unwrap().replace("http://", "");
    let client = KsqlDB::new(address, reqwest::Client::builder(), false)?;
    let none = HashMap::new();
    let create = "CREATE STREAM of_rust (k STRING KEY, n INT)
        WITH (kafka_topic='of_rust', value_format='JSON', partitions=1);";
    let made = client.create(create, &none, None).await?;
    assert_eq!(made[0].command_id.as_deref(), Some("stream/`OF_RUST`/create"));
    let streams = client.list_streams("SHOW STREAMS EXTENDED;", &none, None).await?;
    assert!(streams[0].source_descriptions.iter().any(|each| each.name == "OF_RUST"));
    let described = client.describe("DESCRIBE of_rust;", &none, None).await?;
    assert_eq!(described[0].source_description.fields.len(), 2);
    client.execute_statement_raw("INSERT INTO of_rust VALUES ('x', 1);", &none, None).await?;
    let pushed = rows(&client, "SELECT n FROM of_rust EMIT CHANGES LIMIT 1;").await?;
    assert_eq!(pushed, [json!({"n": 1})]);
    let pulled = rows(&client, "SELECT * FROM zones WHERE zone = 'a';").await?;
    assert_eq!(pulled, [json!({"zone": "a", "total": 5})]);
    client.drop("DROP STREAM of_rust DELETE TOPIC;", &none, None).await?;
    assert!(client.describe("DESCRIBE of_rust;", &none, None).await.is_err());
    Ok(())
}
